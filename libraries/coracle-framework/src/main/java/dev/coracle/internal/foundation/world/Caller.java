package dev.coracle.internal.foundation.world;

import dev.coracle.transport.tcp.internal.spi.RaftifyService;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Sends request-response calls to members over the network of a runtime environment ({@link World}). For Coracle's own
 * modules; applications do not need this interface.
 *
 * @hidden
 */
public interface Caller extends AutoCloseable {
    /**
     * Sends a request of the given kind to the member at the given address.
     *
     * @return a future that completes with the response, or fails with a
     *     {@link dev.coracle.transport.tcp.CallException}
     * @throws IllegalArgumentException if the address is invalid
     */
    CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout);

    /**
     * Sends a request that only a member of the given cluster accepts; any other node refuses the request without
     * reading it. The default implementation ignores the cluster ID.
     *
     * @param clusterId the ID of the cluster, or 0 for any cluster
     * @return a future that completes with the response, or fails with a
     *     {@link dev.coracle.transport.tcp.CallException}
     * @throws IllegalArgumentException if the address is invalid
     */
    default CompletableFuture<byte[]> call(long clusterId, String address, int kind, byte[] request, Duration timeout) {
        return call(address, kind, request, timeout);
    }

    /**
     * Sends a command or query like {@link #call(long, String, int, byte[], Duration)}, but may delay it briefly to
     * batch it with other requests. The default implementation does not batch.
     *
     * @param clusterId the ID of the cluster, or 0 to send the request unbatched to any cluster, like
     *     {@link #call(String, int, byte[], Duration)}
     */
    default CompletableFuture<byte[]> callInBundle(
            long clusterId, String address, int kind, byte[] request, Duration timeout) {
        return clusterId == 0
                ? call(address, kind, request, timeout)
                : call(clusterId, address, kind, request, timeout);
    }

    /**
     * Allows the responses to {@link #callInBundle} to complete on a network thread, if their frame has at most the given
     * size. The default implementation does nothing.
     */
    default void completeInline(int maxBytes) {}

    /**
     * Returns whether a part of a response has arrived from the given address within the given time. The default
     * implementation is for networks that deliver only whole responses.
     */
    default boolean isReceiving(String address, Duration within) {
        return false;
    }

    /**
     * Returns a client for the gRPC service of raftify, a Rust Raft framework, at the given address. Clusters that use
     * the raft-rs wire protocol need this service. Simulated networks do not support it.
     *
     * @throws IllegalArgumentException if the address is invalid
     * @throws UnsupportedOperationException if this network does not support the service
     */
    default RaftifyService raftService(String address) {
        throw new UnsupportedOperationException("this network does not carry raftify's service");
    }

    @Override
    void close();
}
