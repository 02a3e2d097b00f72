package dev.coracle.internal.assembly.member;

import dev.coracle.RaftStatus;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.settings.ApplicationState;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.backup.SnapshotTaker;
import dev.coracle.internal.management.status.MemberStatusProvider;
import dev.coracle.internal.management.status.MemberStatusRpc;
import dev.coracle.internal.management.verify.LocalStateDigester;
import dev.coracle.internal.requests.effects.ChecksumMismatchResolver;
import dev.coracle.internal.requests.effects.ClockSkewMonitor;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.internal.requests.retry.CommandSchemaGate;
import dev.coracle.internal.requests.rpc.ClusterIdentity;
import dev.coracle.internal.requests.rpc.MemberAttributes;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.RpcResponder;
import dev.coracle.internal.requests.rpc.RpcTable;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.node.host.NodeLeadership;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/** Handles the RPCs that any member of a group serves, whether or not it is the leader. */
record GroupRpcHandler(
        GroupMemberIdentity identity,
        DeferredRaftNodeReference node,
        MembershipAndLeaderTracker view,
        LeaderTaskRpcHandler<?, ?> tasks,
        CommandSchemaGate schemas,
        MemberStatusProvider localStatus,
        SnapshotTaker snapshots,
        LocalStateDigester digest,
        ClockSkewMonitor clocks,
        ChecksumMismatchResolver mismatches,
        ApplicationState application,
        long priority,
        Map<String, String> attributes,
        World.Worker worker,
        MemberTiming timing) {
    /** Returns a new table with all RPCs of the group. */
    RpcTable newTable() {
        RpcTable table = new RpcTable(node.id());
        table.on(MemberRpcs.MEMBERS, this::members);
        table.on(MemberRpcs.SNAPSHOT, this::snapshot);
        table.on(
                MemberRpcs.AWAIT_APPLIED,
                (request, responder) -> whenApplied(request, responder, () -> confirmApplied(responder)));
        table.on(
                ChecksumMismatchResolver.AGREEMENT,
                (request, responder) -> whenApplied(request, responder, () -> responder.answer(mismatches.answer())));
        table.on(LocalStateDigester.DIGEST, (request, responder) -> responder.answer(digest.answer(request)));
        table.on(LocalStateDigester.TRY_PIN, this::tryPin);
        table.on(CommandSchemaGate.EXCHANGE, (request, responder) -> responder.answer(schemas.answer(request)));
        table.on(ClockSkewMonitor.TIME, (none, responder) -> responder.answer(clocks.answer()));
        table.on(
                MemberStatusRpc.RPC,
                (request, responder) -> status(
                        responder, status -> worker.execute(() -> responder.answer(localStatus.report(status)))));
        table.on(
                MemberRpcs.DEBUG_STATE,
                (none, responder) -> status(
                        responder, status -> responder.answer(status.toJson().getBytes(StandardCharsets.UTF_8))));
        tasks.addTo(table);
        return table;
    }

    private void tryPin(MemberRpcs.Timeout request, RpcResponder<VoidResult> responder) throws MalformedException {
        node.readAt(0, deadline(request.leftNanos()), responder.orRefusal(applied -> {
            if (!digest.tryPin(() -> responder.answer(VoidResult.DONE))) {
                responder.refuse(MemberIds.nameOf(node.id()) + " is writing a snapshot");
            }
        }));
    }

    private void status(RpcResponder<?> responder, Consumer<RaftStatus> next) {
        localStatus.status(timing.requestDeadlineNanos(), responder.orRefusal(next));
    }

    private void members(MemberRpcs.Receiver request, RpcResponder<MemberAttributes> responder) {
        boolean wantsAttributes = request.receiver() != null;
        if (identity.dialect() != Dialect.NATIVE && !wantsAttributes) {
            responder.refuse("a cluster of raft-rs's dialect does not support this kind of client");
            return;
        }
        MemberList list = new MemberList(
                node.leader(),
                view.members(),
                new ClusterIdentity(identity.clusterId(), identity.clusterName()),
                tasks.wrapsResults(),
                identity.kind(),
                node.term(),
                tasks.slowQuery(),
                digest.isPinning());
        responder.answer(
                wantsAttributes
                        ? new MemberAttributes(list, node.id(), attributes)
                        : new MemberAttributes(list, 0, Map.of()));
    }

    /** Runs {@code answer} on the applier thread once the entry at the request's index has been applied. */
    private void whenApplied(MemberRpcs.AwaitApplied request, RpcResponder<?> responder, Runnable answer)
            throws MalformedException {
        long deadlineNanos = deadline(request.leftNanos());
        if (Objects.equals(request.asSuccessor(), true) && !acceptsProbe(Objects.equals(request.leaderStops(), true))) {
            responder.refuse(MemberIds.nameOf(node.id()) + " is unhealthy, or its application is not running");
            return;
        }
        Reply<Long> reply = ReplyCallbackFactory.of(
                applied -> answer.run(),
                failure -> responder.unknown(
                        MemberIds.nameOf(node.id()) + " has not applied " + request.index() + ": " + failure.text()));
        node.readAt(request.index(), deadlineNanos, reply);
    }

    private boolean acceptsProbe(boolean leaderStops) {
        RaftNode running = node.get();
        if (running == null) {
            return false;
        }
        if (leaderStops) {
            NodeLeadership.onLeaderStopping(running);
        }
        return NodeLeadership.isHealthy(running) && !mismatches.isUnready() && application.isRunning();
    }

    private void confirmApplied(RpcResponder<Long> responder) {
        if (mismatches.delaysPromotion()) {
            responder.unknown(MemberIds.nameOf(node.id()) + ": " + mismatches.unreadyReason());
        } else {
            // A leader with a wrong clock would hand over again.
            responder.answer(clocks.isOutvoted() ? Long.MIN_VALUE : priority);
        }
    }

    private void snapshot(MemberRpcs.Timeout request, RpcResponder<Long> responder) throws MalformedException {
        snapshots.take(deadline(request.leftNanos()), responder.orRefusal(taken -> responder.answer(taken.index())));
    }

    private long deadline(long leftNanos) throws MalformedException {
        ByteReader.require(leftNanos > 0, "leftNanos", leftNanos + " must be greater than 0");
        return timing.nanoTime() + RpcTable.allowedNanos(leftNanos);
    }
}
