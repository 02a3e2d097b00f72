package dev.coracle.transport.grpc.internal.server;

import dev.coracle.codec.Dialect;
import dev.coracle.node.transport.TerminationWaiter;
import dev.coracle.transport.grpc.internal.calls.IncomingCallStream;
import dev.coracle.transport.grpc.internal.calls.RequestDispatcher;
import dev.coracle.transport.grpc.internal.calls.ResponseBatcher;
import dev.coracle.transport.grpc.internal.calls.RpcService;
import dev.coracle.transport.grpc.internal.dial.Dialer;
import dev.coracle.transport.grpc.internal.frames.FrameConnection;
import dev.coracle.transport.grpc.internal.frames.FrameConnectionTls;
import dev.coracle.transport.grpc.internal.frames.FramedService;
import dev.coracle.transport.grpc.internal.local.GrpcSettings;
import dev.coracle.transport.grpc.internal.local.LocalGroupRegistration;
import dev.coracle.transport.grpc.internal.local.LocalGroupRegistry;
import dev.coracle.transport.grpc.internal.local.PeerHandshakeValidator;
import dev.coracle.transport.grpc.internal.port.AcceptedConnections;
import dev.coracle.transport.grpc.internal.port.ProtocolDetector;
import dev.coracle.transport.grpc.internal.port.RequestMemoryLimiter;
import dev.coracle.transport.grpc.internal.raftify.OversizedMessageLogger;
import dev.coracle.transport.grpc.internal.raftify.RaftService;
import dev.coracle.transport.grpc.internal.raftify.RaftServiceMethods;
import dev.coracle.transport.grpc.internal.snapshots.IncomingSnapshots;
import dev.coracle.transport.grpc.internal.snapshots.SnapshotReceiver;
import dev.coracle.transport.grpc.internal.snapshots.SnapshotTransferResources;
import dev.coracle.transport.grpc.internal.streams.InboundStream;
import dev.coracle.transport.grpc.internal.streams.InboundStreams;
import dev.coracle.transport.grpc.internal.support.LibraryCompatibilityCheck;
import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import dev.coracle.transport.grpc.internal.support.SerialExecutor;
import dev.coracle.transport.grpc.internal.support.SingleThreadScheduler;
import dev.coracle.transport.grpc.internal.wire.Batch;
import dev.coracle.transport.grpc.internal.wire.GrpcMethods;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.UnresolvedAddressException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The server side of the transport. It offers all services on one port through frame connections, and also through
 * gRPC, with which the previous release begins every connection.
 */
public final class TransportServer {
    private static final long IDLE_SECONDS = 300;
    private static final int MAX_METADATA_BYTES = 16 << 10;
    private static final int MIN_QUEUED_CALLS = 100;

    private final GrpcSettings config;
    private final NetworkThreads threads;
    private final Executor snapshotExecutor;
    private final IncomingSnapshots snapshots;
    private final AcceptedConnections connections;
    private final RequestMemoryLimiter requestBudget;
    private final Server server;

    public TransportServer(
            GrpcSettings config,
            InetSocketAddress address,
            NetworkThreads threads,
            SnapshotTransferResources transfers,
            LocalGroupRegistry groups,
            PeerHandshakeValidator admission,
            InboundStreams streams) {
        this.config = config;
        this.threads = threads;
        snapshotExecutor = transfers.disk();
        snapshots = new IncomingSnapshots(config, transfers);
        SingleThreadScheduler scheduler = transfers.scheduler();
        FrameConnectionTls tls = FrameConnectionTls.of(config.serverCredentials);
        requestBudget = config.requestBudget.atLeast(config.callHandler.reservedRequestBytes());
        RequestDispatcher dispatcher = new RequestDispatcher(
                config.maxCalls, config.maxFrameBytes, config.maxFrameBytes - Batch.OVERHEAD_BYTES, requestBudget);
        RpcService calls = new RpcService(config, groups);
        FramedService messages = new FramedService(
                FrameConnection.PREFACE,
                config.maxFrameBytes,
                call -> new InboundStream(config, groups, scheduler, admission, streams, call).begin());
        FramedService requests = new FramedService(
                FrameConnection.CALLS,
                ResponseBatcher.frameLimit(config.maxFrameBytes),
                call -> new IncomingCallStream(
                        scheduler, threads, dispatcher, calls, ResponseBatcher.frameLimit(config.maxFrameBytes), call));
        FramedService chunks = new FramedService(
                FrameConnection.SNAPSHOT,
                config.maxFrameBytes,
                () -> new SerialExecutor(snapshotExecutor),
                call -> new SnapshotReceiver(config, groups, transfers, admission, snapshots, call).begin());
        ServerServiceDefinition peerService = ServerServiceDefinition.builder(GrpcMethods.PEER_SERVICE)
                .addMethod(
                        GrpcMethods.MESSAGES.server,
                        (call, headers) -> messages.handler().apply(call))
                .addMethod(
                        GrpcMethods.SNAPSHOT.server,
                        (call, headers) -> chunks.handler().apply(call))
                .addMethod(GrpcMethods.CALL.server, dispatcher.budgeted(calls, threads.handlers))
                .build();
        RaftService raftService = new RaftService(config, groups, scheduler, snapshotExecutor, admission, dispatcher);

        connections =
                new AcceptedConnections(config.maxIncomingConnections, config.replyBudget, scheduler, threads.handlers);
        ProtocolDetector detector = new ProtocolDetector(
                threads.eventLoops,
                config.handshakeTimeout,
                groups.root.inbox::isClosed,
                tls,
                connections,
                List.of(messages, requests, chunks));
        try {
            server = newServer(address, detector, List.of(peerService, raftService.definition()));
        } catch (RuntimeException e) {
            connections.close();
            throw e;
        } catch (LinkageError e) {
            connections.close();
            throw LibraryCompatibilityCheck.explain(e);
        }
    }

    private Server newServer(
            InetSocketAddress address, ProtocolDetector detector, List<ServerServiceDefinition> services) {
        NettyServerBuilder builder = NettyServerBuilder.forAddress(address, config.serverCredentials)
                .channelFactory(detector::newServerChannel)
                .bossEventLoopGroup(threads.eventLoops)
                .workerEventLoopGroup(threads.grpcLoops)
                .addTransportFilter(connections)
                .addStreamTracerFactory(requestBudget)
                .directExecutor()
                .callExecutor(new ExecutorByMethod())
                .addServices(services)
                .maxInboundMessageSize(config.maxRequestBytes())
                .maxInboundMetadataSize(MAX_METADATA_BYTES)
                .maxConcurrentCallsPerConnection(config.maxCalls)
                .handshakeTimeout(config.handshakeTimeout.toNanos(), TimeUnit.NANOSECONDS)
                .maxConnectionIdle(IDLE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTime(Dialer.KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(Dialer.KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                // Accept keepalive pings twice as often as callers are configured to send them, because their timers
                // may fire early.
                .permitKeepAliveTime(Dialer.KEEP_ALIVE_SECONDS / 2, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true);
        if (config.dialect == Dialect.RAFT_RS) {
            builder.addStreamTracerFactory(new OversizedMessageLogger(config.maxSnapshotMessageBytes));
        }
        return builder.build();
    }

    /** Binds the port. */
    public void start() throws IOException {
        try {
            server.start();
        } catch (IOException e) {
            server.shutdownNow();
            throw new IOException(config.listenAddress + ": " + reason(e), e);
        }
    }

    /**
     * Returns the message of an exception's root cause. gRPC wraps the operating system's error, which is the one that
     * says why the port could not be bound.
     */
    private static String reason(IOException failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return root instanceof UnresolvedAddressException ? "unknown host" : String.valueOf(root.getMessage());
    }

    public int port() {
        return server.getPort();
    }

    /** Stops accepting connections and gRPC calls. */
    public void shutdown() {
        server.shutdown();
    }

    /** Waits for the open gRPC calls to finish, and cancels them after the timeout. */
    public void terminate(long timeoutMillis) {
        TerminationWaiter.upTo(timeoutMillis, server::awaitTermination);
        server.shutdownNow();
    }

    /** Discards all snapshots that are being received. The work is done asynchronously, on a snapshot thread. */
    public void dropSnapshots() {
        snapshotExecutor.execute(snapshots::close);
    }

    /** Discards the incoming snapshots of a closed group. The work is done on the calling thread. */
    public void dropSnapshots(LocalGroupRegistration group) {
        snapshots.drop(group);
    }

    /** Closes the sockets that are still open after all threads have ended. */
    public void closeSockets() {
        connections.close();
    }

    /**
     * Chooses the executor for each gRPC method. Streams of Raft messages and requests in Coracle's native protocol are
     * received directly on Netty's event loops. All other methods run on thread pools.
     */
    private final class ExecutorByMethod implements ServerCallExecutorSupplier {
        @Override
        public <Q, R> @Nullable Executor getExecutor(ServerCall<Q, R> call, Metadata metadata) {
            String method = call.getMethodDescriptor().getFullMethodName();
            if (method.equals(GrpcMethods.MESSAGES.server.getFullMethodName())) {
                return Runnable::run;
            }
            if (method.equals(GrpcMethods.SNAPSHOT.server.getFullMethodName())) {
                return snapshotExecutor;
            }
            if (method.equals(RaftServiceMethods.SEND_MESSAGE.server.getFullMethodName())) {
                return threads.control;
            }
            // Refuse the call if too many calls are queued for the handler threads. Not every queued call counts toward
            // the limit on pending requests, so the queue could otherwise grow without bound while the handlers are
            // blocked.
            if (threads.handlers.getQueue().size() > Math.max(config.maxCalls, MIN_QUEUED_CALLS)) {
                metadata.put(RequestDispatcher.BUSY, "1");
                return Runnable::run;
            }
            return method.equals(GrpcMethods.CALL.server.getFullMethodName()) ? Runnable::run : threads.handlers;
        }
    }
}
