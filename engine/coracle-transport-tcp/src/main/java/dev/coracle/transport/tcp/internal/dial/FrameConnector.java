package dev.coracle.transport.tcp.internal.dial;

import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import dev.coracle.transport.tcp.internal.frames.ThreadSafeSocketChannel;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.UnresolvedAddressException;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/**
 * Opens the socket of one {@link FrameConnection}, at the first of a host's IP addresses that accepts it. A failure is
 * reported to the connection.
 *
 * @param secure adds the handlers for TLS, if any, to the pipeline of the connected socket
 */
record FrameConnector(EventLoop loop, int port, Consumer<ChannelPipeline> secure, FrameConnection connection) {
    /** Connects when the lookup has completed. Canceling the lookup fails the connection. */
    void connectAfter(CompletableFuture<List<InetAddress>> lookup) {
        var unused = lookup.whenComplete((ips, canceled) -> {
            try {
                loop.execute(() -> connect(
                        (ips == null ? List.<InetAddress>of() : ips).iterator(), new UnresolvedAddressException()));
            } catch (RejectedExecutionException closed) {
                connection.failed(new ClosedChannelException());
            }
        });
    }

    private void connect(Iterator<InetAddress> ips, Throwable lastFailure) {
        if (connection.isClosed() || loop.isShuttingDown()) {
            connection.failed(new ClosedChannelException());
        } else if (!ips.hasNext()) {
            connection.failed(lastFailure);
        } else {
            new Bootstrap()
                    .group(loop)
                    .channelFactory(ThreadSafeSocketChannel::new)
                    .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, Dialer.CONNECT_TIMEOUT_MILLIS)
                    .handler(new ChannelInboundHandlerAdapter() {
                        @Override
                        public void channelActive(ChannelHandlerContext context) {
                            secure.accept(context.pipeline());
                            context.pipeline().addLast(connection);
                            context.fireChannelActive();
                            context.pipeline().remove(this);
                        }
                    })
                    .connect(ips.next(), port)
                    .addListener(done -> {
                        if (!done.isSuccess()) {
                            connect(ips, done.cause());
                        }
                    });
        }
    }
}
