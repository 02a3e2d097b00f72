package dev.coracle.transport.tcp.internal.port;

import dev.coracle.transport.tcp.internal.frames.FrameConnectionTls;
import dev.coracle.transport.tcp.internal.frames.ThreadSafeSocketChannel;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import dev.coracle.transport.tcp.internal.tls.TlsConnectionMonitor;
import dev.coracle.transport.tcp.internal.tls.TlsFailureMessages;
import dev.coracle.transport.tcp.internal.wire.SenderLevel;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the first bytes of each incoming connection, and hands the connection to a {@link FramedService} or to gRPC.
 * Connections with any other protocol, such as those of port scanners, are closed with one warning per host and reason
 * (see {@link WarningDeduplicator}).
 */
public final class ProtocolDetector {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);

    /** The HTTP/2 connection preface (RFC 9113 §3.4). */
    private static final byte[] HTTP2 = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    /** The first bytes of a TLS connection: record type 22 (handshake) and major version 3 (RFC 8446 §5.1). */
    private static final byte[] TLS = {22, 3};

    private static final long ACCEPT_PAUSE_MILLIS = 2;

    private static final String WITHOUT_GRPC =
            "it asks for gRPC or another protocol that is not Coracle's. For raftify's members and tools, add the"
                    + " dependency dev.coracle:coracle-transport-grpc. If it runs Coracle and never connects, "
                    + SenderLevel.OUTDATED;

    private final NetworkThreads threads;
    private final Duration handshakeTimeout;
    private final @Nullable GrpcAcceptor grpc;
    private final @Nullable FrameConnectionTls tls;
    private final AcceptedConnections connections;
    private final byte[] grpcPrefix;
    private final List<FramedService> framed;

    private final WarningDeduplicator loggedHosts = new WarningDeduplicator();

    /**
     * Creates a detector for one port.
     *
     * @param grpc the server for gRPC, or null if there is none
     * @param tls the TLS settings for frame connections, or null if the port is plaintext
     * @param framed the services of frame connections, whose prefaces must all have the same length
     */
    public ProtocolDetector(
            NetworkThreads threads,
            Duration handshakeTimeout,
            @Nullable GrpcAcceptor grpc,
            @Nullable FrameConnectionTls tls,
            AcceptedConnections connections,
            List<FramedService> framed) {
        this.threads = threads;
        this.handshakeTimeout = handshakeTimeout;
        this.grpc = grpc;
        this.tls = tls;
        this.connections = connections;
        this.framed = framed;
        grpcPrefix = tls == null ? HTTP2 : TLS;
    }

    /** Creates the listening channel, which passes every connection through this detector first. */
    public NioServerSocketChannel newServerChannel() {
        return new NioServerSocketChannel() {
            @Override
            protected int doReadMessages(List<Object> accepted) throws IOException {
                if (connections.isBacklogged()) {
                    config().setAutoRead(false);
                    var unused = eventLoop()
                            .schedule(() -> config().setAutoRead(true), ACCEPT_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
                    return 0;
                }
                SocketChannel socket = javaChannel().accept();
                AcceptedConnection caller = socket == null ? null : connections.accept(socket);
                if (caller != null) {
                    detect(this, caller);
                }
                // Tell Netty that no connection was accepted, because the detector has registered it itself.
                return 0;
            }
        };
    }

    private void detect(NioServerSocketChannel server, AcceptedConnection caller) {
        ThreadSafeSocketChannel channel = new ThreadSafeSocketChannel(server, caller.socket().raw);
        channel.pipeline().addLast(new PrefaceDecoder(caller));
        threads.eventLoops.register(channel).addListener(done -> {
            if (!done.isSuccess()) {
                caller.socket().close();
            }
        });
    }

    private Consumer<Throwable> tlsLogger(@Nullable SocketAddress remote) {
        return failure -> logClosing(
                remote, String.valueOf(TlsFailureMessages.describe(failure)), !TlsFailureMessages.isAbandoned(failure));
    }

    private void logClosing(@Nullable SocketAddress remote, String reason, boolean warning) {
        String format = "closing a connection from {}: {}; further occurrences are not logged";
        if (remote == null || !loggedHosts.add(remote, reason)) {
            LOG.debug("closing a connection from {}: {}", remote, reason);
        } else if (warning) {
            LOG.warn(format, remote, reason);
        } else {
            LOG.info(format, remote, reason);
        }
    }

    /** Describes why a connection's first bytes do not match this port's protocols. */
    private String mismatch(ByteBuf in) {
        if (tls != null) {
            return "it does not use TLS, which this port requires";
        }
        return matchesPrefix(in, TLS)
                ? "it uses TLS, but this port does not"
                : "it speaks neither Coracle's protocol nor gRPC";
    }

    private static boolean matchesPrefix(ByteBuf in, byte[] prefix) {
        for (int i = 0; i < Math.min(in.readableBytes(), prefix.length); i++) {
            if (in.getByte(in.readerIndex() + i) != prefix[i]) {
                return false;
            }
        }
        return true;
    }

    private final class PrefaceDecoder extends ByteToMessageDecoder {
        private final AcceptedConnection caller;
        private @Nullable ScheduledFuture<?> timeout;

        PrefaceDecoder(AcceptedConnection caller) {
            this.caller = caller;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext channel) {
            caller.socket().attach(channel.channel());
            timeout = channel.executor()
                    .schedule(
                            () -> {
                                ChannelFuture unused = channel.close();
                            },
                            handshakeTimeout.toNanos(),
                            TimeUnit.NANOSECONDS);
        }

        @Override
        protected void handlerRemoved0(ChannelHandlerContext channel) {
            if (timeout != null) {
                timeout.cancel(false);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext channel, Throwable cause) {
            threads.checkLinkage(cause);
            // Log only at debug level. The cause is usually a connection reset by a caller that no longer needs it, and
            // TlsConnectionMonitor already reports TLS failures.
            LOG.debug("closing a connection from {}: {}", channel.channel().remoteAddress(), cause.toString());
            ChannelFuture unused = channel.close();
        }

        private void handOverToGrpc(ChannelHandlerContext channel, ByteBuf consumed) {
            SocketAddress remote = channel.channel().remoteAddress();
            if (grpc == null) {
                // Never respond, because a caller takes a response without Coracle's service for that of raftify.
                // Callers also try gRPC after any connection has closed early, so do not log a warning.
                logClosing(remote, WITHOUT_GRPC, false);
                ChannelFuture unused = channel.close();
                return;
            }
            channel.channel().config().setAutoRead(false);
            channel.pipeline().remove(this);
            caller.socket().detach();
            channel.channel().deregister().addListener(done -> grpc.accept(caller, consumed, tlsLogger(remote)));
        }

        /** Returns the service whose connection preface matches the bytes received so far, or null if there is none. */
        private @Nullable FramedService matchService(ByteBuf in, @Nullable SslHandler tlsHandler) {
            // A connection's first bytes select its service. On a TLS port, examine them only after they are decrypted.
            if ((tls == null) == (tlsHandler == null)) {
                for (FramedService service : framed) {
                    if (matchesPrefix(in, service.preface())) {
                        return service;
                    }
                }
            }
            return null;
        }

        @Override
        protected void decode(ChannelHandlerContext channel, ByteBuf in, List<Object> out) {
            SslHandler tlsHandler = channel.pipeline().get(SslHandler.class);
            FramedService service = matchService(in, tlsHandler);
            if (tlsHandler == null && matchesPrefix(in, grpcPrefix)) {
                if (in.readableBytes() < grpcPrefix.length || (tls != null && !FrameConnectionTls.hasFirstRecord(in))) {
                    return;
                }
                caller.place().spoke();
                ByteBuf consumed = Unpooled.copiedBuffer(in);
                in.skipBytes(in.readableBytes());
                if (tls != null && FrameConnectionTls.isAnnouncedIn(consumed)) {
                    // Insert a TLS handler before this decoder, which then runs again on the decrypted bytes.
                    SslHandler handler = tls.newServerHandler();
                    TlsConnectionMonitor guard = new TlsConnectionMonitor(
                            handler, tls.revocable, tlsLogger(channel.channel().remoteAddress()));
                    channel.pipeline().addFirst(handler, guard).fireChannelRead(consumed);
                    return;
                }
                handOverToGrpc(channel, consumed);
            } else if (service != null) {
                if (in.readableBytes() >= service.preface().length) {
                    caller.place().spoke();
                    in.skipBytes(service.preface().length);
                    Connection connection = new Connection(
                            channel.channel().remoteAddress(),
                            tlsHandler == null ? null : tlsHandler.engine().getSession());
                    // Removing this decoder passes the remaining received bytes on to the service's connection handler.
                    channel.pipeline()
                            .addLast(service.accept(caller, connection))
                            .remove(this);
                }
            } else {
                String reason = tlsHandler == null ? mismatch(in) : "it asks for an unknown service";
                in.skipBytes(in.readableBytes());
                if (channel.channel().isOpen()) {
                    logClosing(channel.channel().remoteAddress(), reason, true);
                    ChannelFuture unused = channel.close();
                }
            }
        }
    }
}
