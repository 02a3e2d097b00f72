package dev.coracle.transport.tcp.internal.tls;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.TimeUnit;

/**
 * Delays closing a connection whose TLS handshake was refused, so that the caller can read the TLS alert. Under TLS
 * 1.3, the caller is already sending data when the refusal happens. Closing immediately would then reset the
 * connection, and the caller would see only a broken pipe. This handler sits between the socket and the TLS handler.
 */
final class TlsAlertCloseDelayHandler extends ChannelDuplexHandler {
    private static final long SECONDS = 2;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ReferenceCountUtil.release(message);
    }

    @Override
    public void close(ChannelHandlerContext context, ChannelPromise promise) {
        var timer = context.executor()
                .schedule(
                        () -> {
                            var unused = context.close();
                        },
                        SECONDS,
                        TimeUnit.SECONDS);
        context.channel().closeFuture().addListener(done -> {
            timer.cancel(false);
            promise.trySuccess();
        });
    }
}
