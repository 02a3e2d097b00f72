package dev.coracle.transport.grpc;

import dev.coracle.transport.grpc.internal.calls.CallClient;
import dev.coracle.transport.grpc.internal.dial.Dialer;
import dev.coracle.transport.grpc.internal.port.RequestShare;
import dev.coracle.transport.grpc.internal.support.CallerThreads;
import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import io.grpc.ChannelCredentials;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Single requests to nodes, also from programs that are no node themselves. Thread-safe. Futures complete on a thread
 * of the client, of which there are few. Callbacks that block on answers delay neither the deadlines of other requests nor
 * {@link #close}; callbacks of failures must not block.
 */
public final class GrpcClient implements AutoCloseable {
    /** How long {@link #close} waits for each of its steps. */
    private static final long CLOSE_MILLIS = 500;

    final CallClient calls;
    private final long from;
    private final long clusterId;

    /** Null unless this is the client of one of a host's groups. */
    private final @Nullable RequestShare share;

    private final Runnable onClose;

    GrpcClient(CallClient calls, long from, long clusterId, @Nullable RequestShare share, Runnable onClose) {
        this.calls = calls;
        this.from = from;
        this.share = share;
        this.clusterId = clusterId;
        this.onClose = onClose;
    }

    /**
     * A client that is no node.
     *
     * @param clusterId the cluster that it wants, or 0 for whichever it meets
     * @param credentials for TLS, or {@code InsecureChannelCredentials}
     * @throws IllegalStateException if the application's gRPC libraries do not work together
     */
    public static GrpcClient open(long clusterId, ChannelCredentials credentials) {
        return open(clusterId, "", credentials);
    }

    /**
     * A client that is no node, and says in each request what the cluster must run.
     *
     * @param clusterId the cluster that it wants, or 0 for whichever it meets
     * @param clusterKind what the nodes' {@link Admission#admitKind} gets
     * @param credentials for TLS, or {@code InsecureChannelCredentials}
     */
    public static GrpcClient open(long clusterId, String clusterKind, ChannelCredentials credentials) {
        return open(clusterId, clusterKind, credentials, GrpcTransportConfig.DEFAULT_MAX_CALLS);
    }

    /**
     * The same with another limit on the requests that wait for answers.
     *
     * @param maxCalls more than 0
     */
    public static GrpcClient open(long clusterId, String clusterKind, ChannelCredentials credentials, int maxCalls) {
        if (maxCalls <= 0) {
            throw new IllegalArgumentException("maxCalls: " + maxCalls + " must be greater than 0");
        }
        try {
            return CallerThreads.open(() -> create(clusterId, clusterKind, credentials, maxCalls));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static GrpcClient create(long clusterId, String clusterKind, ChannelCredentials credentials, int maxCalls) {
        int maxFrameBytes = GrpcTransportConfig.DEFAULT_MAX_FRAME_BYTES;
        NetworkThreads threads = NetworkThreads.ofClient();
        Dialer dialer;
        try {
            dialer = new Dialer(credentials, threads, maxFrameBytes, CallClient.MAX_CONNECTIONS);
        } catch (RuntimeException | LinkageError e) {
            threads.close(CLOSE_MILLIS);
            throw e;
        }
        CallClient calls = new CallClient(threads, dialer, clusterKind, maxFrameBytes, maxCalls);
        return new GrpcClient(calls, 0, clusterId, null, () -> {
            calls.closeStreams();
            dialer.close(CLOSE_MILLIS);
            threads.close(CLOSE_MILLIS);
        });
    }

    /**
     * Sends one request of the framework.
     *
     * @param address the node's {@code host:port}
     * @param kind the kind of request, not negative
     * @param request the request, not to be changed afterwards
     * @param timeout after which the future fails in any case
     * @return the answer, or a {@link CallException}; cancelling it breaks off the request
     * @throws IllegalArgumentException if the address is none, or the kind is negative
     */
    public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
        return call(clusterId, address, kind, request, timeout);
    }

    /**
     * Like {@link #call(String, int, byte[], Duration)}, for the given cluster. A node of another cluster refuses the
     * request: see {@link CallException#isOtherCluster}.
     *
     * @param clusterId the cluster for which the request is meant, or 0 for any
     */
    public CompletableFuture<byte[]> call(long clusterId, String address, int kind, byte[] request, Duration timeout) {
        return send(clusterId, address, kind, request, timeout, false);
    }

    /**
     * Like {@link #call(long, String, int, byte[], Duration)}, for a request that is usually answered quickly and often comes
     * with many others. While two bundles of such requests have no reply, it waits for up to 20 ms and then travels in the next.
     */
    public CompletableFuture<byte[]> callInBundle(
            long clusterId, String address, int kind, byte[] request, Duration timeout) {
        return send(clusterId, address, kind, request, timeout, true);
    }

    /**
     * Lets the futures of {@link #callInBundle} complete on the thread that reads the socket, which saves waking another one. Their
     * callbacks must then never block. It holds for all clients of the same transport.
     */
    public void completeBundlesInline() {
        calls.completeBundlesInline();
    }

    private CompletableFuture<byte[]> send(
            long cluster, String address, int kind, byte[] request, Duration timeout, boolean inBundle) {
        return share == null
                ? calls.call(from, cluster, address, kind, request, timeout, inBundle)
                : calls.withinShare(
                        share, address, () -> calls.call(from, cluster, address, kind, request, timeout, inBundle));
    }

    /**
     * Calls a node's {@code raft_service.RaftService}.
     *
     * @param address the node's {@code host:port}
     */
    public RaftServiceClient raftService(String address) {
        return new RaftServiceClient(calls, address);
    }

    /** Breaks off what is under way and ends the threads. Closing again does nothing. */
    @Override
    public void close() {
        CallerThreads.run(onClose);
    }
}
