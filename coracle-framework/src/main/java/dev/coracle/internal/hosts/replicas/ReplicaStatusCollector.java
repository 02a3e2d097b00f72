package dev.coracle.internal.hosts.replicas;

import dev.coracle.GroupStatus;
import dev.coracle.RaftStatus;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.internal.base.ReplyCallbackFactory;
import dev.coracle.internal.catalogue.GroupMetadata;
import dev.coracle.internal.catalogue.ReplicaMetadata;
import dev.coracle.internal.member.RaftMemberComponents;
import dev.coracle.internal.request.RetryAndDeadlineScheduler;
import dev.coracle.internal.status.ReplicaReport;
import dev.coracle.internal.status.WarningClassifier;
import dev.coracle.node.Clock;
import dev.coracle.node.NodeView;
import dev.coracle.node.Vitals;
import dev.coracle.raft.RawNode;
import dev.coracle.wal.shared.HostStorage;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Collects the status of a host's replicas. Thread-safe. */
public final class ReplicaStatusCollector {
    private static final int UNKNOWN = Vitals.UNKNOWN.toleratedFailures();

    /** The prefix of the warning about a replica whose event loop is stuck or whose queue is full. */
    private static final String NO_ANSWER = "it does not tell its status: ";

    private final RetryAndDeadlineScheduler timer;
    private final Clock clock;

    public ReplicaStatusCollector(RetryAndDeadlineScheduler timer, Clock clock) {
        this.timer = timer;
        this.clock = clock;
    }

    /**
     * Returns a future that completes by the deadline with a status sample of each replica, and never fails. Replicas
     * that are deleted or moved to another host in the meantime are omitted, because their stop is not a failure.
     */
    public CompletableFuture<List<ReplicaStatusSample>> ask(List<ReplicaLifecycleManager> slots, long deadlineNanos) {
        List<CompletableFuture<ReplicaStatusSample>> samples =
                slots.stream().map(slot -> ask(slot, deadlineNanos)).toList();
        CompletableFuture<List<ReplicaStatusSample>> all = CompletableFuture.allOf(
                        samples.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> IntStream.range(0, slots.size())
                        .filter(i -> !slots.get(i).isRemoved())
                        .mapToObj(i -> samples.get(i).join())
                        .toList());
        if (!all.isDone()) {
            // Enforce the deadline with a timer, because a replica whose event loop hangs never responds or reports a
            // timeout. The timer's action is replaced by a no-op once all replicas have responded, so that the pending
            // timer does not keep the results in memory.
            AtomicReference<Runnable> giveUp = new AtomicReference<>(() -> {
                for (int i = 0; i < slots.size(); i++) {
                    samples.get(i).complete(unanswered(slots.get(i), "no answer in time"));
                }
            });
            var unused = all.thenRun(() -> giveUp.set(() -> {}));
            timer.schedule(
                    () -> Objects.requireNonNull(giveUp.get()).run(), Math.max(0, deadlineNanos - clock.nanoTime()));
        }
        return all;
    }

    private static CompletableFuture<ReplicaStatusSample> ask(ReplicaLifecycleManager slot, long deadlineNanos) {
        RaftMemberComponents<?, ?, ?> engine = slot.running();
        if (engine == null || engine.node().get() == null) {
            return CompletableFuture.completedFuture(notRunning(slot));
        }
        CompletableFuture<ReplicaStatusSample> sample = new CompletableFuture<>();
        engine.status()
                .status(
                        deadlineNanos,
                        ReplyCallbackFactory.of(
                                status -> sample.complete(answered(slot, engine, status)),
                                failure -> sample.complete(
                                        unanswered(slot, ReplicaMetadata.namingHosts(failure.text())))));
        return sample;
    }

    private static ReplicaStatusSample answered(
            ReplicaLifecycleManager slot, RaftMemberComponents<?, ?, ?> engine, RaftStatus replica) {
        // Omit the warnings about calls from other clusters and about certificates, because the host's own status
        // includes them.
        List<String> warnings = new ArrayList<>(replica.warnings());
        warnings.removeAll(engine.context().identityWarnings());
        warnings.removeAll(engine.context().certificateWarnings());
        warnings.replaceAll(Objects.requireNonNull(slot.row())::namingHosts);
        String unreadyReason = ReplicaMetadata.namingHosts(replica.activity().unreadyReason());
        Vitals vitals = replica.activity().vitals();
        EffectsStatus effects = engine.effects().status();
        GroupStatus status = new GroupStatus(
                slot.name(),
                slot.type(),
                clusterId(slot),
                GroupStatus.State.RUNNING,
                WarningClassifier.hearsNoLeader(unreadyReason)
                        ? RawNode.NONE
                        : ReplicaMetadata.hostOf(replica.leader()),
                replica.term(),
                replica.commit(),
                replica.applied(),
                hostsOf(replica.configuration().voters()),
                vitals.toleratedFailures(),
                Optional.empty(),
                warnings,
                unreadyReason,
                effects.timers(),
                effects.keys());
        return new ReplicaStatusSample(
                report(slot, status, status.voters(), hostsOf(vitals.silentPeers())),
                slot.isPlaced() && !engine.status().isBetweenLeaders(replica),
                false,
                replica.lastIndex() + replica.applied() + engine.replica().restoredBytes(),
                engine.status().usage());
    }

    private static ReplicaStatusSample unanswered(ReplicaLifecycleManager slot, String reason) {
        NodeView view = slot.lastView();
        if (view == null || slot.running() == null) {
            return notRunning(slot);
        }
        GroupStatus status = new GroupStatus(
                slot.name(),
                slot.type(),
                clusterId(slot),
                GroupStatus.State.RUNNING,
                ReplicaMetadata.hostOf(view.leader()),
                view.term(),
                view.commit(),
                view.applied(),
                hostsOf(view.configuration().voters()),
                UNKNOWN,
                Optional.empty(),
                List.of(NO_ANSWER + reason),
                NO_ANSWER + reason);
        return new ReplicaStatusSample(
                report(slot, status, status.voters(), List.of()), slot.isPlaced(), true, view.applied(), List.of());
    }

    private static ReplicaStatusSample notRunning(ReplicaLifecycleManager slot) {
        GroupStatus.State state =
                slot.status().whyStopped() == null ? GroupStatus.State.STARTING : GroupStatus.State.STOPPED;
        GroupStatus status = new GroupStatus(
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
                Optional.of(slot.status().whyNotRunning()));
        List<Long> voters = hostsOf(slot.lastVoters());
        return new ReplicaStatusSample(report(slot, status, voters, List.of()), slot.isPlaced(), false, 0, List.of());
    }

    private static ReplicaReport report(
            ReplicaLifecycleManager slot, GroupStatus status, List<Long> voters, List<Long> silentHosts) {
        HostStorage.Extent log = slot.storedLog();
        GroupMetadata row = slot.row();
        long commit = Math.max(log.commit(), status.commit());
        boolean hasData = row != null && commit > row.firstMembers().size();
        return new ReplicaReport(
                status,
                voters,
                silentHosts,
                hasData ? commit : 0,
                slot.status().mayBeDamaged() ? ReplicaReport.UNKNOWN : log.lastIndex());
    }

    private static List<Long> hostsOf(List<Long> members) {
        return members.stream().map(ReplicaMetadata::hostOf).sorted().toList();
    }

    private static long clusterId(ReplicaLifecycleManager slot) {
        GroupMetadata row = slot.row();
        return row == null ? 0 : row.clusterId();
    }

    /** Returns why this host knows no leader of a group, or null if it knows one or its replica has stopped. */
    public static @Nullable String whyLeaderless(ReplicaLifecycleManager slot) {
        RaftMemberComponents<?, ?, ?> engine = slot.running();
        if (engine == null) {
            return slot.status().whyStopped() == null && slot.concernsHost()
                    ? slot.status().whyNotRunning()
                    : null;
        }
        return engine.node().leader() == RawNode.NONE ? "the group \"" + slot.name() + "\" has no leader" : null;
    }
}
