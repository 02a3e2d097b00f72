package dev.coracle.internal.hosted;

import dev.coracle.GroupStatus;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.member.GroupEngine;
import dev.coracle.node.NodeView;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Vitals;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.RoleName;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Tells what a host knows about its groups. */
public final class GroupReports {
    private static final int UNKNOWN = Vitals.UNKNOWN.toleratedFailures();

    private GroupReports() {}

    /** Completes with the status of several groups by the deadline, and never fails. */
    public static CompletableFuture<List<GroupStatus>> ofAll(List<ReplicaSlot> slots, long deadlineNanos) {
        List<CompletableFuture<GroupStatus>> reports =
                slots.stream().map(slot -> of(slot, deadlineNanos)).toList();
        return CompletableFuture.allOf(reports.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> reports.stream().map(CompletableFuture::join).toList());
    }

    /** Completes with a group's status by the deadline, and never fails. Only a leader's node is asked. */
    public static CompletableFuture<GroupStatus> of(ReplicaSlot slot, long deadlineNanos) {
        GroupEngine<?, ?, ?> engine = slot.running();
        RaftNode node = engine == null ? null : engine.node().get();
        if (node == null) {
            return CompletableFuture.completedFuture(notRunning(slot));
        }
        NodeView view = node.view();
        if (view.role() != RoleName.LEADER) {
            return CompletableFuture.completedFuture(running(slot, view, UNKNOWN));
        }
        CompletableFuture<GroupStatus> report = new CompletableFuture<>();
        node.status(
                deadlineNanos,
                Replies.of(
                        status -> report.complete(
                                running(slot, view, status.vitals().toleratedFailures())),
                        failure -> report.complete(
                                slot.running() == null ? notRunning(slot) : running(slot, view, UNKNOWN))));
        return report;
    }

    private static GroupStatus running(ReplicaSlot slot, NodeView view, int toleratedFailures) {
        List<Long> voters = view.configuration().voters().stream()
                .map(ReplicaRow::hostOf)
                .sorted()
                .toList();
        return new GroupStatus(
                slot.name(),
                slot.type(),
                clusterId(slot),
                GroupStatus.State.RUNNING,
                ReplicaRow.hostOf(view.leader()),
                view.term(),
                view.commit(),
                view.applied(),
                voters,
                toleratedFailures,
                Optional.empty());
    }

    private static GroupStatus notRunning(ReplicaSlot slot) {
        GroupStatus.State state = slot.whyStopped() == null ? GroupStatus.State.STARTING : GroupStatus.State.STOPPED;
        return new GroupStatus(
                slot.name(),
                slot.type(),
                clusterId(slot),
                state,
                RawNode.NONE,
                0,
                0,
                0,
                List.of(),
                UNKNOWN,
                Optional.of(slot.whyNotRunning()));
    }

    private static long clusterId(ReplicaSlot slot) {
        GroupRow row = slot.row();
        return row == null ? 0 : row.clusterId();
    }

    /** One sentence about all stopped replicas, or none. */
    public static List<String> warnings(List<ReplicaSlot> slots) {
        List<String> stopped = slots.stream()
                .filter(slot -> slot.whyStopped() != null)
                .map(ReplicaSlot::name)
                .toList();
        if (stopped.isEmpty()) {
            return List.of();
        }
        return List.of("its replica of \"" + stopped.get(0) + "\" has stopped"
                + (stopped.size() > 1 ? ", as have " + (stopped.size() - 1) + " more" : "")
                + "; the status of the groups says why");
    }

    /** Why a group has no leader here; null if it has one, or if its replica has stopped. */
    public static @Nullable String whyLeaderless(ReplicaSlot slot) {
        GroupEngine<?, ?, ?> engine = slot.running();
        if (engine == null) {
            return slot.whyStopped() == null ? slot.whyNotRunning() : null;
        }
        return engine.node().leader() == RawNode.NONE ? "the group \"" + slot.name() + "\" has no leader" : null;
    }
}
