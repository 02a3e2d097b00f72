package dev.coracle.transport.tcp.internal.endpoint;

import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.calls.RpcClient;
import dev.coracle.transport.tcp.internal.calls.UnaryCaller;
import dev.coracle.transport.tcp.internal.dial.Dialer;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.optional.GrpcSupport;
import dev.coracle.transport.tcp.internal.port.GroupRequestQuota;
import dev.coracle.transport.tcp.internal.spi.RaftifyService;
import dev.coracle.transport.tcp.internal.support.ClassLoaderLeakGuard;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A client that sends request-response calls to nodes, and that can also be used in a process that is not a node. This
 * class is thread-safe.
 *
 * <p>Futures complete on one of a few client threads. A callback may block after a successful response without delaying
 * other requests' timeouts or {@link #close}, but must not block after a failure.
 */
public final class TcpClient implements AutoCloseable {
    /** How long {@link #close} waits for each of its steps. */
    private static final long CLOSE_MILLIS = 500;

    private final RpcClient calls;
    private final long from;
    private final long clusterId;

    /**
     * This client's share of the process's limit on in-flight requests. Null unless the client belongs to one of
     * several Raft groups that share a transport.
     */
    private final @Nullable GroupRequestQuota share;

    private final Runnable onClose;

    TcpClient(RpcClient calls, long from, long clusterId, @Nullable GroupRequestQuota share, Runnable onClose) {
        this.calls = calls;
        this.from = from;
        this.share = share;
        this.clusterId = clusterId;
        this.onClose = onClose;
    }

    /**
     * Opens a client for a process that is not a node.
     *
     * @param clusterId the ID of the cluster to call, or 0 to accept any cluster
     * @param clusterKind the cluster kind to send, which the nodes check
     * @param credentials the TLS credentials, or null for unencrypted connections
     * @param maxCalls the maximum number of in-flight requests, greater than 0
     */
    public static TcpClient open(
            long clusterId, String clusterKind, @Nullable TlsCredentials credentials, int maxCalls) {
        if (maxCalls <= 0) {
            throw new IllegalArgumentException("maxCalls: " + maxCalls + " must be greater than 0");
        }
        try {
            return ClassLoaderLeakGuard.open(() -> create(clusterId, clusterKind, credentials, maxCalls));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static TcpClient create(
            long clusterId, String clusterKind, @Nullable TlsCredentials credentials, int maxCalls) {
        int maxFrameBytes = TcpSettings.DEFAULT_MAX_FRAME_BYTES;
        NetworkThreads threads = NetworkThreads.ofClient();
        RpcClient calls;
        try {
            Dialer dialer = new Dialer(credentials, threads);
            calls = new RpcClient(threads, dialer, clusterKind, maxFrameBytes, maxCalls);
            GrpcSupport.INSTALLED.ifPresent(
                    grpc -> calls.useGrpc(grpc.newCaller(credentials, threads, dialer, calls, maxFrameBytes), false));
        } catch (RuntimeException | LinkageError e) {
            threads.close(CLOSE_MILLIS);
            throw e;
        }
        return new TcpClient(calls, 0, clusterId, null, () -> {
            calls.close(CLOSE_MILLIS);
            threads.close(CLOSE_MILLIS);
        });
    }

    /**
     * Sends a request to the node at the given address.
     *
     * @param address the node's {@code host:port}
     * @param kind the kind of request, not negative
     * @param request the request's bytes, which must not be modified afterward
     * @param timeout the time after which the future fails
     * @return a future that completes with the response, or fails with a {@link CallException}; canceling it aborts the
     *     request
     * @throws IllegalArgumentException if the address is invalid, or the kind is negative
     */
    public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
        return call(clusterId, address, kind, request, timeout);
    }

    /**
     * Sends a request like {@link #call(String, int, byte[], Duration)}, but to the given cluster. A node of a
     * different cluster refuses the request; see {@link CallException#isOtherCluster}.
     *
     * @param clusterId the ID of the cluster for which the request is meant, or 0 for any cluster
     */
    public CompletableFuture<byte[]> call(long clusterId, String address, int kind, byte[] request, Duration timeout) {
        return send(clusterId, address, kind, request, timeout, false);
    }

    /**
     * Sends a request like {@link #call(long, String, int, byte[], Duration)}, but may combine it with other requests
     * into one batch, called a bundle. Use this method for frequent requests that usually complete quickly. If two
     * bundles are already awaiting a response, the request may be delayed by up to 20 ms and is then sent in the next
     * bundle.
     */
    public CompletableFuture<byte[]> callInBundle(
            long clusterId, String address, int kind, byte[] request, Duration timeout) {
        return send(clusterId, address, kind, request, timeout, true);
    }

    /**
     * Makes the futures of batched requests ({@link #callInBundle}) complete on the thread that reads the socket, which
     * saves a thread handoff. Their callbacks must then never block. The setting applies to all clients of the same
     * transport.
     */
    public void completeBundlesInline() {
        completeBundlesInline(Integer.MAX_VALUE);
    }

    /** Works like {@link #completeBundlesInline()}, but only for frames of responses up to the given size. */
    public void completeBundlesInline(int maxBytes) {
        calls.completeBundlesInline(maxBytes);
    }

    /**
     * Returns whether a part of a response has arrived from the given address within the given time. On a slow link, a
     * large response delays all others, so its bytes can be the only sign that the node is alive.
     */
    public boolean isReceiving(String address, Duration within) {
        return calls.isReceiving(address, within.toNanos());
    }

    private CompletableFuture<byte[]> send(
            long cluster, String address, int kind, byte[] request, Duration timeout, boolean inBundle) {
        return share == null
                ? calls.call(from, cluster, address, kind, request, timeout, inBundle)
                : calls.withinShare(
                        share, address, () -> calls.call(from, cluster, address, kind, request, timeout, inBundle));
    }

    /**
     * Returns a client for the node's {@code raft_service.RaftService}, the gRPC service of raftify.
     *
     * @param address the node's {@code host:port}
     * @throws UnsupportedOperationException if gRPC is not available
     */
    public RaftifyService raftService(String address) {
        UnaryCaller grpc = calls.fallback();
        if (grpc == null) {
            throw new UnsupportedOperationException("raftify's service " + GrpcSupport.NEEDS_MODULE);
        }
        return grpc.raftService(address);
    }

    /** Aborts all in-flight requests and stops this client's threads. Later calls have no effect. */
    @Override
    public void close() {
        ClassLoaderLeakGuard.run(onClose);
    }
}
