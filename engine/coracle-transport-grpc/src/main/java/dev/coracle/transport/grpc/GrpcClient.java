package dev.coracle.transport.grpc;

import dev.coracle.transport.grpc.internal.libraries.LibraryCompatibilityCheck;
import dev.coracle.transport.grpc.internal.provider.GrpcEndpoint;
import dev.coracle.transport.grpc.internal.unary.GrpcCredentials;
import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.calls.RpcClient;
import dev.coracle.transport.tcp.internal.dial.Dialer;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.support.ClassLoaderLeakGuard;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import io.grpc.ChannelCredentials;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * A client that calls nodes over gRPC, whether they run Coracle or the Rust library raftify. This class is thread-safe.
 *
 * <p>Futures complete on one of a few client threads. A callback may block after a successful response without delaying
 * other requests' timeouts or {@link #close}, but must not block after a failure.
 */
public final class GrpcClient implements AutoCloseable {
    /** How long {@link #close} waits for each of its steps. */
    private static final long CLOSE_MILLIS = 500;

    private final long clusterId;
    private final NetworkThreads threads;
    private final RpcClient calls;
    private final GrpcEndpoint endpoint;

    private GrpcClient(long clusterId, ChannelCredentials credentials) {
        LibraryCompatibilityCheck.prepare(false);
        this.clusterId = clusterId;
        threads = NetworkThreads.ofClient();
        int maxBytes = TcpSettings.DEFAULT_MAX_FRAME_BYTES;
        // The dialer only resolves names, because all requests use gRPC.
        Dialer dialer = new Dialer(null, threads);
        calls = new RpcClient(threads, dialer, "", maxBytes, TcpSettings.DEFAULT_MAX_CALLS);
        endpoint = new GrpcEndpoint(credentials, threads, dialer, calls, maxBytes);
        calls.useGrpc(endpoint, true);
    }

    /**
     * Opens a client with gRPC's credentials.
     *
     * @param clusterId the ID of the cluster that must serve {@link #call}, or 0 to accept any cluster
     * @param credentials the TLS credentials, or {@code InsecureChannelCredentials}
     * @throws IllegalStateException if the application's gRPC libraries are incompatible with each other
     */
    public static GrpcClient open(long clusterId, ChannelCredentials credentials) {
        Objects.requireNonNull(credentials, "credentials");
        try {
            return ClassLoaderLeakGuard.open(() -> new GrpcClient(clusterId, credentials));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Opens a client like {@link #open(long, ChannelCredentials)}, with the credentials of {@code TlsFiles} or
     * {@code TlsManagers}.
     */
    public static GrpcClient open(long clusterId, TlsCredentials credentials) {
        return open(clusterId, GrpcCredentials.forChannel(Objects.requireNonNull(credentials, "credentials")));
    }

    /**
     * Sends one of Coracle's own requests to the node at the given {@code host:port} address.
     *
     * @param kind the kind of request, not negative
     * @param request the request's bytes, which must not be modified afterward
     * @return a future that completes with the response within the timeout, or fails with a {@link CallException}
     * @throws IllegalArgumentException if the address is invalid, or the kind is negative
     */
    public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
        return calls.call(0, clusterId, address, kind, request, timeout, false);
    }

    /**
     * Returns a client for the node's {@code raft_service.RaftService}, the gRPC service of raftify.
     *
     * @param address the node's {@code host:port}
     */
    public RaftServiceClient raftService(String address) {
        return endpoint.raftService(address);
    }

    /** Aborts all in-flight requests and stops this client's threads. Later calls have no effect. */
    @Override
    public void close() {
        ClassLoaderLeakGuard.run(() -> {
            calls.close(CLOSE_MILLIS);
            threads.close(CLOSE_MILLIS);
        });
    }
}
