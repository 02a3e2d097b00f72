package dev.coracle.transport.grpc.internal.unary;

import dev.coracle.codec.Dialect;
import dev.coracle.node.transport.TerminationWaiter;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.calls.RpcService;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.optional.GrpcSupport;
import dev.coracle.transport.tcp.internal.port.AcceptedConnection;
import dev.coracle.transport.tcp.internal.port.AcceptedSocket;
import dev.coracle.transport.tcp.internal.port.GrpcAcceptor;
import dev.coracle.transport.tcp.internal.port.WarningDeduplicator;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import dev.coracle.transport.tcp.internal.tls.RevocableTrust;
import dev.coracle.transport.tcp.internal.tls.TlsConnectionMonitor;
import dev.coracle.transport.tcp.internal.wire.Batch;
import dev.coracle.transport.tcp.internal.wire.SenderLevel;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.NettyServerBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node's gRPC server. It has no port, and serves the sockets that the transport hands over. */
public final class UnaryServer implements GrpcAcceptor {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);
    private static final long IDLE_SECONDS = 300;
    private static final int MAX_METADATA_BYTES = 16 << 10;
    private static final int MIN_QUEUED_CALLS = 100;
    private static final int READ_BYTES = 16 << 10;

    private record Endpoints(
            @Nullable SocketAddress local, @Nullable SocketAddress remote) {}

    private final TcpSettings config;
    private final NetworkThreads threads;
    private final GrpcMethods.Method messages;
    private final Map<Endpoints, AcceptedConnection> open = new ConcurrentHashMap<>();
    private final WarningDeduplicator refusedHosts = new WarningDeduplicator();

    /** The channel from which gRPC expects its connections. It is never bound. */
    private final NioServerSocketChannel source = new NioServerSocketChannel() {
        @Override
        protected void doBind(SocketAddress address) {}

        @Override
        protected SocketAddress localAddress0() {
            return new InetSocketAddress(0);
        }
    };

    private final Server server;

    /**
     * Starts a server for Coracle's requests and for raftify's service.
     *
     * @param messages the method that carries Raft messages, which must not wait for the handlers of requests
     */
    public UnaryServer(
            GrpcSupport.Services node,
            UnaryMethods methods,
            ServerServiceDefinition raftify,
            GrpcMethods.Method messages)
            throws IOException {
        config = node.config();
        threads = node.threads();
        this.messages = messages;
        ServerServiceDefinition peers = ServerServiceDefinition.builder(GrpcMethods.PEER_SERVICE)
                .addMethod(
                        GrpcMethods.CALL.server,
                        methods.budgeted(new RpcService(config, node.groups()), threads.handlers))
                .addMethod(GrpcMethods.MESSAGES.server, (call, headers) -> refuseOutdated(call))
                .build();
        int maxMessageBytes = config.dialect == Dialect.RAFT_RS
                ? Math.max(config.maxFrameBytes, config.maxSnapshotMessageBytes + Batch.OVERHEAD_BYTES)
                : config.maxFrameBytes;
        NettyServerBuilder builder = NettyServerBuilder.forAddress(
                        new InetSocketAddress(0), GrpcCredentials.forServer(config.serverCredentials))
                .channelFactory(() -> source)
                .bossEventLoopGroup(threads.eventLoops)
                .workerEventLoopGroup(threads.eventLoops)
                .addTransportFilter(new ConnectionAttacher())
                .addStreamTracerFactory(new RequestMemoryTracer(node.dispatcher().budget))
                .directExecutor()
                .callExecutor(new ExecutorByMethod())
                .addService(peers)
                .addService(raftify)
                .maxInboundMessageSize(maxMessageBytes)
                .maxInboundMetadataSize(MAX_METADATA_BYTES)
                .maxConcurrentCallsPerConnection(config.maxCalls)
                .handshakeTimeout(config.handshakeTimeout.toNanos(), TimeUnit.NANOSECONDS)
                .maxConnectionIdle(IDLE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTime(GrpcChannels.KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(GrpcChannels.KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                // Accept keepalive pings twice as often as callers are configured to send them, because their timers
                // may fire early.
                .permitKeepAliveTime(GrpcChannels.KEEP_ALIVE_SECONDS / 2, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true);
        if (config.dialect == Dialect.RAFT_RS) {
            builder.addStreamTracerFactory(new OversizedMessageLogger(config.maxSnapshotMessageBytes));
        }
        server = builder.build().start();
    }

    private ServerCall.Listener<byte[]> refuseOutdated(ServerCall<?, ?> call) {
        SocketAddress remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        if (remote != null && refusedHosts.add(remote, SenderLevel.OUTDATED)) {
            LOG.warn("refusing the member at {}: {}", remote, SenderLevel.OUTDATED);
        }
        return UnaryMethods.refuse(call, StatusCode.FAILED_PRECONDITION.withText(SenderLevel.OUTDATED));
    }

    @Override
    public void accept(AcceptedConnection connection, ByteBuf consumed, Consumer<Throwable> tlsFailures) {
        Socket addresses = connection.socket().raw.socket();
        Endpoints endpoints = new Endpoints(addresses.getLocalSocketAddress(), addresses.getRemoteSocketAddress());
        open.put(endpoints, connection);
        connection.socket().onClose(() -> open.remove(endpoints, connection));
        try {
            source.eventLoop().execute(() -> {
                if (source.isOpen()) {
                    source.pipeline().fireChannelRead(replaying(consumed, connection.socket(), tlsFailures));
                }
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("a connection was accepted while the transport was closing");
        }
    }

    /** Wraps a socket in a new channel that replays the consumed bytes, because gRPC must see the connection's start. */
    private NioSocketChannel replaying(ByteBuf consumed, AcceptedSocket socket, Consumer<Throwable> tlsFailures) {
        NioSocketChannel fresh = new NioSocketChannel(source, socket.raw);
        // Use small, fixed read buffers, because gRPC retains slices of them. With Netty's default buffers, 16 KiB of
        // an incomplete request can retain 1 MiB of memory that RequestMemoryLimiter does not count.
        fresh.config().setRecvByteBufAllocator(new FixedRecvByteBufAllocator(READ_BYTES).maxMessagesPerRead(1));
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
        TlsCredentials tls = config.serverCredentials;
        if (tls != null) {
            fresh.pipeline()
                    .addLast(TlsConnectionMonitor.installer(RevocableTrust.of(tls.trustManager()), tlsFailures));
        }
        return fresh;
    }

    @Override
    public void shutdown() {
        server.shutdown();
    }

    @Override
    public void terminate(long timeoutMillis) {
        TerminationWaiter.upTo(timeoutMillis, server.shutdown()::awaitTermination);
        server.shutdownNow();
    }

    /** Adds each call's {@link AcceptedConnection} to the call's attributes. */
    private final class ConnectionAttacher extends ServerTransportFilter {
        @Override
        public Attributes transportReady(Attributes attributes) {
            AcceptedConnection caller = open.get(new Endpoints(
                    attributes.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR), attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)));
            return caller == null
                    ? attributes
                    : attributes.toBuilder()
                            .set(UnaryMethods.CONNECTION, caller)
                            .build();
        }
    }

    /** Chooses the executor for each method. Coracle's own requests are received directly on the event loops. */
    private final class ExecutorByMethod implements ServerCallExecutorSupplier {
        @Override
        public <Q, R> @Nullable Executor getExecutor(ServerCall<Q, R> call, Metadata metadata) {
            String method = call.getMethodDescriptor().getFullMethodName();
            if (method.equals(messages.server.getFullMethodName())) {
                return threads.control;
            }
            // Refuse the call if too many calls are queued for the handler threads. Not every queued call counts toward
            // the limit on pending requests, so the queue could otherwise grow without bound while the handlers are
            // blocked.
            if (threads.handlers.getQueue().size() > Math.max(config.maxCalls, MIN_QUEUED_CALLS)) {
                metadata.put(UnaryMethods.BUSY, "1");
                return Runnable::run;
            }
            return method.equals(GrpcMethods.CALL.server.getFullMethodName()) ? Runnable::run : threads.handlers;
        }
    }
}
