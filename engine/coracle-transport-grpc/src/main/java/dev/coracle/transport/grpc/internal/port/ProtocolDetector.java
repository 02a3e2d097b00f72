package dev.coracle.transport.grpc.internal.port;

import dev.coracle.transport.grpc.internal.frames.FrameConnectionTls;
import dev.coracle.transport.grpc.internal.frames.FramedService;
import dev.coracle.transport.grpc.internal.frames.ThreadSafeSocketChannel;
import dev.coracle.transport.grpc.internal.support.TransportLogging;
import dev.coracle.transport.grpc.internal.tls.TlsConnectionMonitor;
import dev.coracle.transport.grpc.internal.tls.TlsFailureMessages;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.FixedRecvByteBufAllocator;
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
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the first bytes of each incoming connection, and hands the connection to gRPC or to a {@link FramedService}.
 * Connections with any other protocol, such as those of port scanners, are closed with one warning per host and reason
 * (see {@link WarningDeduplicator}), whereas gRPC would log a stack trace for each.
 *
 * <p>For gRPC, the socket is wrapped in a new Netty channel that replays the bytes already read. The original channel
 * cannot be used, because gRPC would not see the start of the connection and would close it.
 */
public final class ProtocolDetector {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);

    /** The HTTP/2 connection preface (RFC 9113 §3.4). */
    private static final byte[] HTTP2 = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    /** The first bytes of a TLS connection: record type 22 (handshake) and major version 3 (RFC 8446 §5.1). */
    private static final byte[] TLS = {22, 3};

    private static final long ACCEPT_PAUSE_MILLIS = 2;
    private static final int GRPC_READ_BYTES = 16 << 10;

    private final EventLoopGroup eventLoops;
    private final Duration handshakeTimeout;
    private final BooleanSupplier isClosed;
    private final @Nullable FrameConnectionTls tls;
    private final AcceptedConnections connections;
    private final byte[] grpcPrefix;
    private final List<FramedService> framed;

    private final WarningDeduplicator loggedHosts = new WarningDeduplicator();

    /**
     * Creates a detector for one port.
     *
     * @param tls the TLS settings for frame connections, or null if the port is plaintext
     * @param framed the services of frame connections, whose prefaces must all have the same length
     */
    public ProtocolDetector(
            EventLoopGroup eventLoops,
            Duration handshakeTimeout,
            BooleanSupplier isClosed,
            @Nullable FrameConnectionTls tls,
            AcceptedConnections connections,
            List<FramedService> framed) {
        this.eventLoops = eventLoops;
        this.handshakeTimeout = handshakeTimeout;
        this.isClosed = isClosed;
        this.tls = tls;
        this.connections = connections;
        this.framed = framed;
        grpcPrefix = tls == null ? HTTP2 : TLS;
    }

    /** Creates gRPC's listening channel, which passes every connection through this detector first. */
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
                // Tell Netty that no connection was accepted. The detector hands the connection to gRPC later, if it
                // turns out to use gRPC.
                return 0;
            }
        };
    }

    private void detect(NioServerSocketChannel server, AcceptedConnection caller) {
        ThreadSafeSocketChannel channel = new ThreadSafeSocketChannel(server, caller.socket().raw);
        channel.pipeline().addLast(new PrefaceDecoder(server, caller));
        eventLoops.register(channel).addListener(done -> {
            if (!done.isSuccess()) {
                caller.socket().close();
            }
        });
    }

    /**
     * Passes a socket to the gRPC server as a newly accepted connection. The bytes in {@code consumed}, which were read
     * to detect the protocol, are replayed to gRPC.
     */
    private void handOverToGrpc(NioServerSocketChannel server, AcceptedSocket socket, ByteBuf consumed) {
        try {
            server.eventLoop().execute(() -> {
                if (!isClosed.getAsBoolean()) {
                    server.pipeline().fireChannelRead(replaying(consumed, server, socket));
                }
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("a connection was accepted while the transport was closing");
        }
    }

    private NioSocketChannel replaying(ByteBuf consumed, NioServerSocketChannel server, AcceptedSocket socket) {
        NioSocketChannel fresh = new NioSocketChannel(server, socket.raw);
        // Use small, fixed read buffers, because gRPC retains slices of them. With Netty's default buffers, 16 KiB of
        // an incomplete request can retain 1 MiB of memory that RequestMemoryLimiter does not count.
        fresh.config().setRecvByteBufAllocator(new FixedRecvByteBufAllocator(GRPC_READ_BYTES).maxMessagesPerRead(1));
        fresh.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelActive(ChannelHandlerContext channel) {
                socket.attach(fresh);
                channel.fireChannelActive();
                channel.fireChannelRead(consumed);
                channel.fireChannelReadComplete();
                channel.pipeline().remove(this);
            }
        });
        if (tls != null) {
            fresh.pipeline().addLast(TlsConnectionMonitor.installer(tls.revocable, tlsLogger(fresh.remoteAddress())));
        }
        return fresh;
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
        private final NioServerSocketChannel server;
        private final AcceptedConnection caller;
        private @Nullable ScheduledFuture<?> timeout;

        PrefaceDecoder(NioServerSocketChannel server, AcceptedConnection caller) {
            this.server = server;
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
            // Log only at debug level. The cause is usually a connection reset by a caller that no longer needs it, and
            // TlsConnectionMonitor already reports TLS failures.
            LOG.debug("closing a connection from {}: {}", channel.channel().remoteAddress(), cause.toString());
            ChannelFuture unused = channel.close();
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
                channel.channel().config().setAutoRead(false);
                channel.pipeline().remove(this);
                caller.socket().detach();
                channel.channel().deregister().addListener(done -> handOverToGrpc(server, caller.socket(), consumed));
            } else if (service != null) {
                if (in.readableBytes() >= service.preface().length) {
                    caller.place().spoke();
                    in.skipBytes(service.preface().length);
                    Attributes.Builder attributes = Attributes.newBuilder()
                            .set(AcceptedConnection.KEY, caller)
                            .set(
                                    Grpc.TRANSPORT_ATTR_REMOTE_ADDR,
                                    channel.channel().remoteAddress());
                    if (tlsHandler != null) {
                        attributes.set(
                                Grpc.TRANSPORT_ATTR_SSL_SESSION,
                                tlsHandler.engine().getSession());
                    }
                    // Removing this decoder passes the remaining received bytes on to the service's connection handler.
                    channel.pipeline()
                            .addLast(service.accept(attributes.build()))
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
