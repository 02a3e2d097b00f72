package dev.coracle.internal.request;

import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.RpcClientUtils;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.grpc.CallException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Finds a successor for the leader: a voter that has caught up and whose application is running. */
public final class RunningVoterFinder {
    private RunningVoterFinder() {}

    /** Probes the voters concurrently. Completes with the first that qualifies, or with {@link RawNode#NONE}. */
    public static CompletableFuture<Long> find(LeaderTaskContext local, List<Long> voters, long timeoutNanos) {
        CompletableFuture<Long> first = new CompletableFuture<>();
        CompletableFuture<?>[] probes = voters.stream()
                .map(voter -> probe(local, voter, timeoutNanos).thenAccept(qualifies -> {
                    if (qualifies) {
                        first.complete(voter);
                    }
                }))
                .toArray(CompletableFuture<?>[]::new);
        var unused = CompletableFuture.allOf(probes).thenRun(() -> first.complete(RawNode.NONE));
        return first;
    }

    private static CompletableFuture<Boolean> probe(LeaderTaskContext local, long voter, long timeoutNanos) {
        String address = local.contacts().addressOf(voter);
        if (address == null) {
            return CompletableFuture.completedFuture(false);
        }
        byte[] request =
                RpcClientUtils.successorProbeRequest(voter, local.node().view().commit(), timeoutNanos);
        return local.call(address, CallKind.AWAIT_APPLIED, request, Duration.ofNanos(timeoutNanos))
                .handle((response, error) -> error == null || isUnsupported(error));
    }

    /** Returns whether the voter runs raftify or a release without the call. Such a voter counts as running. */
    private static boolean isUnsupported(Throwable error) {
        return RpcClientUtils.is(CallException.Kind.UNKNOWN_METHOD, error)
                || RpcClientUtils.isUnknownKind(CallKind.AWAIT_APPLIED, RpcClientUtils.text(error));
    }
}
