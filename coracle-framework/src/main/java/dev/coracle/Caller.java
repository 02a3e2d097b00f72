package dev.coracle;

import dev.coracle.transport.grpc.RaftServiceClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Sends single requests to nodes. Part of a {@link World}. */
public interface Caller extends AutoCloseable {
    /**
     * Sends a request.
     *
     * @return the answer, or a {@link dev.coracle.transport.grpc.CallException}
     * @throws IllegalArgumentException if the address is none
     */
    CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout);

    /**
     * Sends a request that only a member of the given cluster accepts; any other node refuses it without reading it. The
     * default implementation ignores the id.
     *
     * @param clusterId the id of the cluster, or 0 for any cluster
     * @return the answer, or a {@link dev.coracle.transport.grpc.CallException}
     * @throws IllegalArgumentException if the address is invalid
     */
    default CompletableFuture<byte[]> call(long clusterId, String address, int kind, byte[] request, Duration timeout) {
        return call(address, kind, request, timeout);
    }

    /**
     * Like {@link #call(long, String, int, byte[], Duration)}, for a command or a query. It may wait briefly, to travel in a
     * bundle with others. The default implementation sends it alone.
     *
     * @param clusterId the id of the cluster, or 0 for the one that {@link #call(String, int, byte[], Duration)} means
     */
    default CompletableFuture<byte[]> callInBundle(
            long clusterId, String address, int kind, byte[] request, Duration timeout) {
        return clusterId == 0
                ? call(address, kind, request, timeout)
                : call(clusterId, address, kind, request, timeout);
    }

    /**
     * Calls raftify's service at a node. Only where clusters of raft-rs's dialect can be run: the machine's own network.
     *
     * @throws IllegalArgumentException if the address is none
     */
    default RaftServiceClient raftService(String address) {
        throw new UnsupportedOperationException("this network does not carry raftify's service");
    }

    @Override
    void close();
}
