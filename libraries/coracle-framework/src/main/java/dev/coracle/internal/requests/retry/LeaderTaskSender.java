package dev.coracle.internal.requests.retry;

import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Sends {@code LeaderTask}s to other processes. */
public final class LeaderTaskSender {
    private LeaderTaskSender() {}

    /**
     * Sends a task once, and reports all errors through the future, like {@link RpcClientUtils#send}.
     *
     * @param relayed whether a follower should forward the task to the leader
     * @param leftNanos how long the sender waits for the response
     */
    public static CompletableFuture<byte[]> send(
            Caller caller, long clusterId, String address, LeaderTask<?> task, boolean relayed, long leftNanos) {
        byte[] request = LeaderTaskCodec.request(task, relayed, RetryingRequest.forwardedTimeout(leftNanos));
        return send(caller, clusterId, address, task, request, leftNanos);
    }

    /**
     * Sends a task once to a replica on a host. If the replica forwards the task to the leader, the response is a
     * {@link LeaderTaskCodec.Relayed}.
     */
    public static CompletableFuture<byte[]> sendToHost(
            Caller caller, long clusterId, String address, LeaderTask<?> task, boolean relayed, long leftNanos) {
        byte[] request = LeaderTaskCodec.request(task, relayed, true, RetryingRequest.forwardedTimeout(leftNanos));
        return send(caller, clusterId, address, task, request, leftNanos);
    }

    /** Sends a query, or a request for a schema, once to a member that responds from its own state. */
    public static CompletableFuture<byte[]> sendForOwnState(
            Caller caller, long clusterId, String address, LeaderTask<?> task, long leftNanos) {
        byte[] request = LeaderTaskCodec.requestForOwnState(task, RetryingRequest.forwardedTimeout(leftNanos));
        return send(caller, clusterId, address, task, request, leftNanos);
    }

    private static CompletableFuture<byte[]> send(
            Caller caller, long clusterId, String address, LeaderTask<?> task, byte[] request, long leftNanos) {
        Duration timeout = Duration.ofNanos(leftNanos);
        if (!task.isBundled()) {
            return RpcClientUtils.send(caller, clusterId, address, task.rpc(), request, timeout);
        }
        try {
            return caller.callInBundle(clusterId, address, task.rpc().number(), request, timeout);
        } catch (IllegalArgumentException e) {
            return RpcClientUtils.invalidAddress(address, e);
        }
    }
}
