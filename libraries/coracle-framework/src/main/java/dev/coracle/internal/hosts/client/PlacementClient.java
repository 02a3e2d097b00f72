package dev.coracle.internal.hosts.client;

import dev.coracle.DeletionReport;
import dev.coracle.GroupRecovery;
import dev.coracle.PlacementStatus;
import dev.coracle.effects.GapReport;
import dev.coracle.effects.LastEvent;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker.MembersReply;
import dev.coracle.internal.management.client.MemberAdminClient;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.rpc.Rpc;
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
        return call(HostRpcs.PLACEMENT, VoidResult.DONE);
    }

    public CompletableFuture<@Nullable Void> move(String group, long from, long to) {
        return withoutResult(HostRpcs.MOVE_REPLICA, new HostRpcs.Move(group, from, to));
    }

    public CompletableFuture<@Nullable Void> cancelMove(String group) {
        return withoutResult(HostRpcs.CANCEL_MOVE, group);
    }

    public CompletableFuture<@Nullable Void> setPaused(boolean paused) {
        return withoutResult(HostRpcs.PAUSE_MOVES, paused);
    }

    public CompletableFuture<@Nullable Void> create(String group, String type) {
        return withoutResult(HostRpcs.CREATE_GROUP, new HostRpcs.Create(group, type, leftNanos()));
    }

    public CompletableFuture<DeletionReport> delete(String group, boolean keepsUndelivered) {
        return call(HostRpcs.DELETE_GROUP, new HostRpcs.Delete(group, leftNanos(), keepsUndelivered ? true : null));
    }

    public CompletableFuture<GapReport> gaps(boolean accepts) {
        return call(HostRpcs.GAPS, new HostRpcs.FindGaps(accepts, leftNanos()));
    }

    public CompletableFuture<GroupRecovery> recover(String group, boolean dryRun, Consumer<LastEvent> listener) {
        return call(HostRpcs.RECOVER_GROUP, new HostRpcs.Recover(group, dryRun, leftNanos()))
                .thenApply(reply -> {
                    reply.lastEvent().ifPresent(listener);
                    return reply.plan();
                });
    }

    /**
     * Balances the groups' leaders across the hosts. The request goes to the host that leads the root group. That host
     * is a voter, so it is certain to have a replica of each group that is replicated on all hosts.
     */
    public CompletableFuture<Integer> balanceLeaders() {
        var request = new HostRpcs.Balance(
                RetryingRequest.forwardedTimeout(calls.timeout().toNanos()), null);
        return calls.run(
                calls.timeout(),
                () -> calls.find().thenCompose(found -> {
                    String address = found.knowsLeader() ? found.list().leaderAddress() : found.address();
                    return MemberAdminClient.failingWithIoException(
                            calls.call(found.clusterId(), address, HostRpcs.BALANCE_LEADERS, request));
                }));
    }

    /** Returns 90% of the client's own timeout, so that the host can report a specific error before the client gives up. */
    long leftNanos() {
        return calls.timeout().toNanos() / 10 * 9;
    }

    @SuppressWarnings("NullAway") // NullAway wrongly rejects null as the value of a Void future.
    private <Q> CompletableFuture<@Nullable Void> withoutResult(Rpc<Q, VoidResult> rpc, Q request) {
        return calls.run(calls.timeout(), () -> send(rpc, request).thenApply(done -> null));
    }

    private <Q, R> CompletableFuture<R> call(Rpc<Q, R> rpc, Q request) {
        return calls.run(calls.timeout(), () -> send(rpc, request));
    }

    private <Q, R> CompletableFuture<R> send(Rpc<Q, R> rpc, Q request) {
        return calls.find()
                .thenCompose(this::preferLeader)
                .thenCompose(host -> MemberAdminClient.failingWithIoException(
                        calls.call(host.clusterId(), host.address(), rpc, request)));
    }

    private CompletableFuture<MembersReply> preferLeader(MembersReply found) {
        if (!found.knowsLeader() || found.isFromLeader()) {
            return CompletableFuture.completedFuture(found);
        }
        String leader = found.list().leaderAddress();
        return RpcClientUtils.members(
                        calls.caller(),
                        found.clusterId(),
                        leader,
                        calls.timeout().dividedBy(5))
                .handle((reply, silence) ->
                        silence == null ? new MembersReply(found.clusterId(), leader, found.list()) : found);
    }
}
