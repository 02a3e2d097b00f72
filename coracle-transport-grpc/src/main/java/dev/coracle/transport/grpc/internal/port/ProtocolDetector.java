package dev.coracle.transport.grpc.internal.port;

import dev.coracle.transport.grpc.internal.frames.FrameConnection;
import dev.coracle.transport.grpc.internal.frames.FrameTls;
import dev.coracle.transport.grpc.internal.frames.FramedService;
import dev.coracle.transport.grpc.internal.frames.SharedSocket;
import dev.coracle.transport.grpc.internal.support.Logs;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks at the first bytes of each connection, and gives it to gRPC or has it carry frames. All others are closed: port
 * scanners, clients of other protocols. gRPC would close them too, with a stack trace each; here there is one line a
 * host, for as long as it is among the last ones that were noticed.
 *
 * <p>gRPC gets a fresh channel around the same socket, which repeats what was read: it would end a channel that does not
 * begin as it expects, even if it did not see those bytes.
 */
public final class ProtocolDetector {
    private static final Logger LOG = LoggerFactory.getLogger(Logs.LOGGER_NAME);

    /** What an HTTP/2 connection begins with (RFC 9113 §3.4). */
    private static final byte[] HTTP2 = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    /** A TLS record with a handshake, major version 3 (RFC 8446 §5.1). */
    private static final byte[] TLS = {22, 3};

    private static final long ACCEPT_PAUSE_MILLIS = 2;

    private final EventLoopGroup eventLoops;
    private final Duration handshakeTimeout;
    private final BooleanSupplier isClosed;
    private final @Nullable FrameTls tls;
    private final AcceptedConnections visitors;
    private final byte[] grpc;
    private final List<FramedService> framed;

    private final LoggedHosts strangers = new LoggedHosts();

    /** @param framed what may come in frames; all prefaces are of one length */
    public ProtocolDetector(
            EventLoopGroup eventLoops,
            Duration handshakeTimeout,
            BooleanSupplier isClosed,
            @Nullable FrameTls tls,
            AcceptedConnections visitors,
            boolean encrypted,
            List<FramedService> framed) {
        this.eventLoops = eventLoops;
        this.handshakeTimeout = handshakeTimeout;
        this.isClosed = isClosed;
        this.tls = tls;
        this.visitors = visitors;
        this.framed = framed;
        grpc = encrypted ? TLS : HTTP2;
    }

    /** A listening socket for gRPC, which has the doorkeeper look at every connection first. */
    public NioServerSocketChannel newServerChannel() {
        return new NioServerSocketChannel() {
            @Override
            protected int doReadMessages(List<Object> accepted) throws IOException {
                if (visitors.isBacklogged()) {
                    config().setAutoRead(false);
                    var unused = eventLoop()
                            .schedule(() -> config().setAutoRead(true), ACCEPT_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
                    return 0;
                }
                SocketChannel socket = javaChannel().accept();
                AcceptedConnection visitor = socket == null ? null : visitors.accept(socket);
                if (visitor != null) {
                    look(this, visitor);
                }
                // Nothing for gRPC yet.
                return 0;
            }
        };
    }

    private void look(NioServerSocketChannel server, AcceptedConnection visitor) {
        SharedSocket channel = new SharedSocket(server, visitor.socket().raw);
        channel.pipeline().addLast(new Look(server, visitor));
        eventLoops.register(channel).addListener(done -> {
            if (!done.isSuccess()) {
                visitor.socket().close();
            }
        });
    }

    /** Gives a socket to gRPC, as if it had just been accepted. */
    private void giveToGrpc(NioServerSocketChannel server, AcceptedSocket socket, ByteBuf seen) {
        try {
            server.eventLoop().execute(() -> {
                if (!isClosed.getAsBoolean()) {
                    server.pipeline().fireChannelRead(repeating(seen, server, socket));
                }
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("a connection came while the transport was closing");
        }
    }

    private static NioSocketChannel repeating(ByteBuf seen, NioServerSocketChannel server, AcceptedSocket socket) {
        NioSocketChannel fresh = new NioSocketChannel(server, socket.raw);
        fresh.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelActive(ChannelHandlerContext channel) {
                socket.attach(fresh);
                channel.fireChannelActive();
                channel.fireChannelRead(seen);
                channel.fireChannelReadComplete();
                channel.pipeline().remove(this);
            }
        });
        return fresh;
    }

    private void turnAway(ChannelHandlerContext channel, String reason) {
        SocketAddress remote = channel.channel().remoteAddress();
        if (remote != null && strangers.isNews(remote)) {
            LOG.warn("closing a connection from {} {}; more from there are not logged", remote, reason);
        } else {
            LOG.debug("closing a connection from {} {}", remote, reason);
        }
        ChannelFuture unused = channel.close();
    }

    private static boolean begins(ByteBuf in, byte[] beginning) {
        for (int i = 0; i < Math.min(in.readableBytes(), beginning.length); i++) {
            if (in.getByte(in.readerIndex() + i) != beginning[i]) {
                return false;
            }
        }
        return true;
    }

    private final class Look extends ByteToMessageDecoder {
        private final NioServerSocketChannel server;
        private final AcceptedConnection visitor;
        private @Nullable ScheduledFuture<?> patience;

        Look(NioServerSocketChannel server, AcceptedConnection visitor) {
            this.server = server;
            this.visitor = visitor;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext channel) {
            visitor.socket().attach(channel.channel());
            patience = channel.executor()
                    .schedule(
                            () -> {
                                ChannelFuture unused = channel.close();
                            },
                            handshakeTimeout.toNanos(),
                            TimeUnit.NANOSECONDS);
        }

        @Override
        protected void handlerRemoved0(ChannelHandlerContext channel) {
            if (patience != null) {
                patience.cancel(false);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext channel, Throwable cause) {
            if (cause.getCause() instanceof SSLException failure) {
                turnAway(channel, "whose TLS handshake failed: " + failure.getMessage());
            } else {
                // Usually a reset by a caller that no longer needs the connection.
                LOG.debug("closing a connection from {}: {}", channel.channel().remoteAddress(), cause.toString());
                ChannelFuture unused = channel.close();
            }
        }

        /** The service that the first bytes name, of which some may be missing; null if they name none. */
        private @Nullable FramedService serviceNamedIn(ByteBuf in, @Nullable SslHandler decrypting) {
            // On a port with TLS frames are taken out of TLS alone.
            if ((tls == null) == (decrypting == null)) {
                for (FramedService service : framed) {
                    if (begins(in, service.preface())) {
                        return service;
                    }
                }
            }
            return null;
        }

        @Override
        protected void decode(ChannelHandlerContext channel, ByteBuf in, List<Object> out) {
            SslHandler decrypting = channel.pipeline().get(SslHandler.class);
            FramedService service = serviceNamedIn(in, decrypting);
            if (decrypting == null && begins(in, grpc)) {
                if (in.readableBytes() < grpc.length || (tls != null && !FrameTls.hasFirstRecord(in))) {
                    return;
                }
                visitor.place().spoke();
                ByteBuf seen = Unpooled.copiedBuffer(in);
                in.skipBytes(in.readableBytes());
                if (tls != null && !framed.isEmpty() && FrameTls.isNamedIn(seen)) {
                    // What comes out of it comes here again.
                    channel.pipeline().addFirst(tls.newServerHandler()).fireChannelRead(seen);
                    return;
                }
                channel.channel().config().setAutoRead(false);
                channel.pipeline().remove(this);
                visitor.socket().detach();
                channel.channel().deregister().addListener(done -> giveToGrpc(server, visitor.socket(), seen));
            } else if (service != null) {
                if (in.readableBytes() >= service.preface().length) {
                    visitor.place().spoke();
                    if (begins(in, FrameConnection.CALLS) && !visitor.place().admitClient(false)) {
                        // The caller continues with gRPC, where it may have a place already.
                        in.skipBytes(in.readableBytes());
                        ChannelFuture unused = channel.close();
                        return;
                    }
                    in.skipBytes(service.preface().length);
                    Attributes.Builder attributes = Attributes.newBuilder()
                            .set(AcceptedConnection.KEY, visitor)
                            .set(
                                    Grpc.TRANSPORT_ATTR_REMOTE_ADDR,
                                    channel.channel().remoteAddress());
                    if (decrypting != null) {
                        attributes.set(
                                Grpc.TRANSPORT_ATTR_SSL_SESSION,
                                decrypting.engine().getSession());
                    }
                    // What was read behind the preface goes on to the connection.
                    channel.pipeline()
                            .addLast(service.accept(attributes.build()))
                            .remove(this);
                }
            } else {
                in.skipBytes(in.readableBytes());
                if (channel.channel().isOpen()) {
                    turnAway(channel, "that does not speak gRPC");
                }
            }
        }
    }
}
