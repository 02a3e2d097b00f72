package dev.coracle.internal.hosts.client;

import dev.coracle.DeletionReport;
import dev.coracle.GroupRecovery;
import dev.coracle.PlacementStatus;
import dev.coracle.effects.GapReport;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.hosts.status.PlacementStatusCodec;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker.MembersReply;
import dev.coracle.internal.management.client.MemberAdminClient;
import dev.coracle.internal.requests.effects.EffectReportCodec;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends an operator's requests for managing groups and the placement of their replicas. Requests go to the host that
 * leads the cluster (the root group's leader) if there is one, because that host plans the placement.
 */
public record PlacementClient(MemberAdminClient calls) {
    public CompletableFuture<PlacementStatus> status() {
        return call(CallKind.PLACEMENT, new ByteWriter(), PlacementStatusCodec::decode);
    }

    public CompletableFuture<@Nullable Void> move(String group, long from, long to) {
        return withoutResult(
                CallKind.MOVE_REPLICA, new ByteWriter().text(group).int64(from).int64(to));
    }

    public CompletableFuture<@Nullable Void> cancelMove(String group) {
        return withoutResult(CallKind.CANCEL_MOVE, new ByteWriter().text(group));
    }

    public CompletableFuture<@Nullable Void> setPaused(boolean paused) {
        return withoutResult(CallKind.PAUSE_MOVES, new ByteWriter().bool(paused));
    }

    public CompletableFuture<@Nullable Void> create(String group, String type) {
        return withoutResult(
                CallKind.CREATE_GROUP, timed(new ByteWriter().text(group).text(type)));
    }

    public CompletableFuture<DeletionReport> delete(String group) {
        return call(CallKind.DELETE_GROUP, timed(new ByteWriter().text(group)), EffectReportCodec::decodeDeletion);
    }

    public CompletableFuture<GapReport> gaps(boolean accepts) {
        return call(CallKind.GAPS, timed(new ByteWriter().bool(accepts)), EffectReportCodec::decodeGaps);
    }

    public CompletableFuture<GroupRecovery> recover(String group, boolean dryRun, Consumer<LastEvent> listener) {
        return call(
                        CallKind.RECOVER_GROUP,
                        timed(new ByteWriter().text(group).bool(dryRun)),
                        RecoverGroupResponse::decode)
                .thenApply(reply -> {
                    reply.lastEvent().ifPresent(listener);
                    return reply.plan();
                });
    }

    /**
     * Appends a timeout to a request. It is 90% of the client's own timeout, so that the host can report a specific
     * error before the client gives up.
     */
    ByteWriter timed(ByteWriter request) {
        return request.int64(calls.timeout().toNanos() / 10 * 9);
    }

    @SuppressWarnings("NullAway") // NullAway wrongly rejects null as the value of a Void future.
    private CompletableFuture<@Nullable Void> withoutResult(CallKind kind, ByteWriter request) {
        return call(kind, request, reply -> null);
    }

    private <T> CompletableFuture<T> call(CallKind kind, ByteWriter request, RpcClientUtils.Decoder<T> decoder) {
        return calls.run(
                calls.timeout(),
                () -> calls.find()
                        .thenCompose(this::preferLeader)
                        .thenCompose(host -> MemberAdminClient.failingWithIoException(calls.call(
                                        host.clusterId(), host.address(), kind, request.toByteArray(), calls.timeout())
                                .thenApply(RpcClientUtils.decoding(host.address(), decoder)))));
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
