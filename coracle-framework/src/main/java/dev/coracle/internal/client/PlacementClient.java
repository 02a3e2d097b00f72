package dev.coracle.internal.client;

import dev.coracle.PlacementStatus;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.client.ClusterBinding.MembersReply;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.status.PlacementCall;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** An operator's requests about the places of replicas. They go to the leader of the hosts if there is one, since it does the planning. */
public record PlacementClient(OperatorCalls calls) {
    public CompletableFuture<PlacementStatus> status() {
        return call(CallKind.PLACEMENT, new ByteWriter(), PlacementCall::decode);
    }

    public CompletableFuture<@Nullable Void> move(String group, long from, long to) {
        return withoutResult(
                CallKind.MOVE_REPLICA, new ByteWriter().text(group).int64(from).int64(to));
    }

    public CompletableFuture<@Nullable Void> setPaused(boolean paused) {
        return withoutResult(CallKind.PAUSE_MOVES, new ByteWriter().bool(paused));
    }

    @SuppressWarnings("NullAway") // NullAway does not know that a Void is always null.
    private CompletableFuture<@Nullable Void> withoutResult(int kind, ByteWriter request) {
        return call(kind, request, reply -> null);
    }

    private <T> CompletableFuture<T> call(int kind, ByteWriter request, Calls.Decoder<T> decoder) {
        return calls.run(
                calls.timeout(),
                () -> calls.find()
                        .thenCompose(this::preferLeader)
                        .thenCompose(host -> calls.call(
                                        host.clusterId(), host.address(), kind, request.toByteArray(), calls.timeout())
                                .thenApply(Calls.decoding(host.address(), decoder))
                                .exceptionallyCompose(error -> CompletableFuture.failedFuture(
                                        Calls.isUnknownKind(kind, Calls.text(error))
                                                ? new IOException(host.address()
                                                        + " runs an older Coracle, which has all groups on all hosts")
                                                : OperatorCalls.asIoException(error)))));
    }

    private CompletableFuture<MembersReply> preferLeader(MembersReply found) {
        if (!found.knowsLeader() || found.isFromLeader()) {
            return CompletableFuture.completedFuture(found);
        }
        String leader = found.list().leaderAddress();
        return calls.call(
                        found.clusterId(),
                        leader,
                        CallKind.MEMBERS,
                        new byte[0],
                        calls.timeout().dividedBy(5))
                .handle((reply, silence) ->
                        silence == null ? new MembersReply(found.clusterId(), leader, found.list()) : found);
    }
}
