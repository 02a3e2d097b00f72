package dev.coracle.transport.tcp.internal.server;

import dev.coracle.transport.tcp.internal.calls.IncomingCallStream;
import dev.coracle.transport.tcp.internal.calls.RequestDispatcher;
import dev.coracle.transport.tcp.internal.calls.ResponseBatcher;
import dev.coracle.transport.tcp.internal.calls.RpcService;
import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import dev.coracle.transport.tcp.internal.frames.FrameConnectionTls;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistry;
import dev.coracle.transport.tcp.internal.local.PeerHandshakeValidator;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.optional.GrpcSupport;
import dev.coracle.transport.tcp.internal.port.AcceptedConnections;
import dev.coracle.transport.tcp.internal.port.FramedService;
import dev.coracle.transport.tcp.internal.port.GrpcAcceptor;
import dev.coracle.transport.tcp.internal.port.ProtocolDetector;
import dev.coracle.transport.tcp.internal.port.RequestMemoryLimiter;
import dev.coracle.transport.tcp.internal.snapshots.IncomingSnapshots;
import dev.coracle.transport.tcp.internal.snapshots.SnapshotReceiver;
import dev.coracle.transport.tcp.internal.snapshots.SnapshotTransferResources;
import dev.coracle.transport.tcp.internal.streams.InboundStream;
import dev.coracle.transport.tcp.internal.streams.InboundStreams;
import dev.coracle.transport.tcp.internal.support.LinkageErrors;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.support.SerialExecutor;
import dev.coracle.transport.tcp.internal.support.SingleThreadScheduler;
import dev.coracle.transport.tcp.internal.wire.Batch;
import dev.coracle.transport.tcp.internal.wire.CallFailures;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.UnresolvedAddressException;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The server side of the transport, which offers all services on one port. */
public final class TransportServer {

    private final Executor snapshotExecutor;
    private final IncomingSnapshots snapshots;
    private final AcceptedConnections connections;
    private final @Nullable GrpcAcceptor grpc;
    private final Channel listening;
    private final int port;

    /** Binds the port, and starts to serve it. */
    public TransportServer(
            TcpSettings config,
            InetSocketAddress address,
            NetworkThreads threads,
            SnapshotTransferResources transfers,
            LocalGroupRegistry groups,
            PeerHandshakeValidator admission,
            InboundStreams streams)
            throws IOException {

        snapshotExecutor = transfers.disk();
        snapshots = new IncomingSnapshots(config, transfers);
        SingleThreadScheduler scheduler = transfers.scheduler();
        FrameConnectionTls tls =
                config.serverCredentials == null ? null : FrameConnectionTls.forServer(config.serverCredentials);
        RequestMemoryLimiter requestBudget = config.requestBudget.atLeast(config.callHandler.reservedRequestBytes());
        RequestDispatcher dispatcher = new RequestDispatcher(
                config.maxCalls, config.maxFrameBytes, config.maxFrameBytes - Batch.OVERHEAD_BYTES, requestBudget);
        RpcService calls = new RpcService(config, groups);
        FramedService messages = new FramedService(
                FrameConnection.PREFACE,
                config.maxFrameBytes,
                (call, caller) ->
                        new InboundStream(config, groups, scheduler, admission, streams, call, caller).begin());
        FramedService requests = new FramedService(
                FrameConnection.CALLS,
                ResponseBatcher.frameLimit(config.maxFrameBytes),
                (call, caller) -> new IncomingCallStream(
                        scheduler,
                        threads,
                        dispatcher,
                        calls,
                        ResponseBatcher.frameLimit(config.maxFrameBytes),
                        call,
                        caller));
        FramedService chunks = new FramedService(
                FrameConnection.SNAPSHOT,
                config.maxFrameBytes,
                () -> new SerialExecutor(snapshotExecutor),
                (call, caller) ->
                        new SnapshotReceiver(config, groups, transfers, admission, snapshots, call, caller).begin());
        GrpcSupport support = GrpcSupport.INSTALLED.orElse(null);
        grpc = support == null
                ? null
                : support.serve(new GrpcSupport.Services(config, threads, transfers, groups, admission, dispatcher));

        connections =
                new AcceptedConnections(config.maxIncomingConnections, config.replyBudget, scheduler, threads.handlers);
        ProtocolDetector detector = new ProtocolDetector(
                threads, config.handshakeTimeout, grpc, tls, connections, List.of(messages, requests, chunks));
        // The bootstrap has no connections to set up, but pauses the port if the process runs out of file descriptors.
        ChannelFuture bound = new ServerBootstrap()
                .group(threads.eventLoops)
                .channelFactory(detector::newServerChannel)
                .childHandler(new ChannelInboundHandlerAdapter())
                .bind(address)
                .awaitUninterruptibly();
        listening = bound.channel();
        Throwable failure = bound.cause();
        if (failure != null) {
            if (grpc != null) {
                grpc.terminate(0);
            }
            connections.close();
            if (LinkageErrors.in(failure) != null) {
                throw LinkageErrors.explain(failure);
            }
            String reason =
                    failure instanceof UnresolvedAddressException ? "unknown host" : CallFailures.reason(failure);
            throw new IOException(config.listenAddress + ": " + reason, failure);
        }
        port = ((InetSocketAddress) listening.localAddress()).getPort();
    }

    public int port() {
        return port;
    }

    /** Stops accepting connections and gRPC calls. */
    public void shutdown() {
        var unused = listening.close();
        if (grpc != null) {
            grpc.shutdown();
        }
    }

    /** Waits for the open gRPC calls to finish, and cancels them after the timeout. */
    public void terminate(long timeoutMillis) {
        if (grpc != null) {
            grpc.terminate(timeoutMillis);
        }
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
}
