package dev.coracle.internal.hosts.replicas;

import dev.coracle.GroupStatus;
import dev.coracle.RaftStatus;
import dev.coracle.effects.EffectsStatus;
import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.management.status.ReplicaReport;
import dev.coracle.internal.management.status.WarningClassifier;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.node.Clock;
import dev.coracle.node.NodeView;
import dev.coracle.node.Vitals;
import dev.coracle.node.text.Warnings;
import dev.coracle.raft.RawNode;
import dev.coracle.wal.shared.HostStorage;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Collects the status of a host's replicas. Thread-safe. */
public final class ReplicaStatusCollector {
    private static final int UNKNOWN = Vitals.UNKNOWN.toleratedFailures();

    /** The prefix of the warning about a replica whose event loop is stuck or whose queue is full. */
    private static final String NO_ANSWER = "it does not report its status: ";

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
    public CompletableFuture<List<ReplicaStatusSample>> ask(
            List<ReplicaLifecycleManager> lifecycles, long deadlineNanos) {
        List<CompletableFuture<ReplicaStatusSample>> samples = lifecycles.stream()
                .map(lifecycle -> ask(lifecycle, deadlineNanos))
                .toList();
        CompletableFuture<List<ReplicaStatusSample>> all = CompletableFuture.allOf(
                        samples.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> IntStream.range(0, lifecycles.size())
                        .filter(i -> !lifecycles.get(i).isRemoved())
                        .mapToObj(i -> samples.get(i).join())
                        .toList());
        if (!all.isDone()) {
            // Enforce the deadline with a timer, because a replica whose event loop hangs never responds or reports a
            // timeout. The timer's action is replaced by a no-op once all replicas have responded, so that the pending
            // timer does not keep the results in memory.
            AtomicReference<Runnable> giveUp = new AtomicReference<>(() -> {
                for (int i = 0; i < lifecycles.size(); i++) {
                    samples.get(i).complete(unanswered(lifecycles.get(i), "no answer in time"));
                }
            });
            var unused = all.thenRun(() -> giveUp.set(() -> {}));
            timer.schedule(
                    () -> Objects.requireNonNull(giveUp.get()).run(), Math.max(0, deadlineNanos - clock.nanoTime()));
        }
        return all;
    }

    private static CompletableFuture<ReplicaStatusSample> ask(ReplicaLifecycleManager lifecycle, long deadlineNanos) {
        RaftMemberComponents<?, ?, ?> engine = lifecycle.running();
        if (engine == null || engine.node().get() == null) {
            return CompletableFuture.completedFuture(notRunning(lifecycle));
        }
        CompletableFuture<ReplicaStatusSample> sample = new CompletableFuture<>();
        engine.status()
                .status(
                        deadlineNanos,
                        ReplyCallbackFactory.of(
                                status -> sample.complete(answered(lifecycle, engine, status)),
                                failure ->
                                        sample.complete(unanswered(lifecycle, MemberIds.namingHosts(failure.text())))));
        return sample;
    }

    private static ReplicaStatusSample answered(
            ReplicaLifecycleManager lifecycle, RaftMemberComponents<?, ?, ?> engine, RaftStatus replica) {
        // Omit the warnings about calls from other clusters and about certificates, because the host's own status
        // includes them.
        List<String> ofHost = Warnings.join(
                Stream.of(engine.context().identityWarnings(), engine.context().certificateWarnings()));
        Warnings warnings = Warnings.from(replica.warnings())
                .filter(warning -> !ofHost.contains(warning.text()))
                .reword(Objects.requireNonNull(lifecycle.metadata())::namingHosts);
        String unreadyReason = MemberIds.namingHosts(replica.activity().unreadyReason());
        Vitals vitals = replica.activity().vitals();
        EffectsStatus effects = engine.effects().status();
        GroupStatus status = new GroupStatus(
                lifecycle.name(),
                lifecycle.type(),
                clusterId(lifecycle),
                GroupStatus.State.RUNNING,
                WarningClassifier.hearsNoLeader(unreadyReason) ? RawNode.NONE : MemberIds.hostOf(replica.leader()),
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
                report(lifecycle, status, status.voters(), hostsOf(vitals.silentPeers())),
                lifecycle.isPlaced() && !engine.status().isBetweenLeaders(replica),
                replica.lastIndex() + replica.applied() + engine.replica().restoredBytes(),
                engine.status().usage());
    }

    private static ReplicaStatusSample unanswered(ReplicaLifecycleManager lifecycle, String reason) {
        NodeView view = lifecycle.lastView();
        if (view == null || lifecycle.running() == null) {
            return notRunning(lifecycle);
        }
        GroupStatus status = new GroupStatus(
                lifecycle.name(),
                lifecycle.type(),
                clusterId(lifecycle),
                GroupStatus.State.RUNNING,
                MemberIds.hostOf(view.leader()),
                view.term(),
                view.commit(),
                view.applied(),
                hostsOf(view.configuration().voters()),
                UNKNOWN,
                Optional.empty(),
                List.of(NO_ANSWER + reason),
                NO_ANSWER + reason,
                0,
                0);
        return new ReplicaStatusSample(
                report(lifecycle, status, status.voters(), List.of()), lifecycle.isPlaced(), view.applied(), List.of());
    }

    private static ReplicaStatusSample notRunning(ReplicaLifecycleManager lifecycle) {
        GroupStatus.State state =
                lifecycle.status().whyStopped() == null ? GroupStatus.State.STARTING : GroupStatus.State.STOPPED;
        GroupStatus status = new GroupStatus(
                lifecycle.name(),
                lifecycle.type(),
                clusterId(lifecycle),
                state,
                RawNode.NONE,
                0,
                0,
                0,
                List.of(),
                UNKNOWN,
                Optional.of(lifecycle.status().whyNotRunning()),
                List.of(),
                "",
                0,
                0);
        List<Long> voters = hostsOf(lifecycle.lastVoters());
        return new ReplicaStatusSample(
                report(lifecycle, status, voters, List.of()), lifecycle.isPlaced(), 0, List.of());
    }

    private static ReplicaReport report(
            ReplicaLifecycleManager lifecycle, GroupStatus status, List<Long> voters, List<Long> silentHosts) {
        HostStorage.Extent log = lifecycle.storedLog();
        GroupMetadata group = lifecycle.metadata();
        long commit = Math.max(log.commit(), status.commit());
        boolean hasData = group != null && commit > group.firstMembers().size();
        return new ReplicaReport(
                status,
                voters,
                silentHosts,
                hasData ? commit : 0,
                lifecycle.status().mayBeDamaged() ? ReplicaReport.UNKNOWN : log.lastIndex());
    }

    private static List<Long> hostsOf(List<Long> members) {
        return members.stream().map(MemberIds::hostOf).sorted().toList();
    }

    private static long clusterId(ReplicaLifecycleManager lifecycle) {
        GroupMetadata group = lifecycle.metadata();
        return group == null ? 0 : group.clusterId();
    }

    /** Returns why this host knows no leader of a group, or null if it knows one or its replica has stopped. */
    public static @Nullable String whyLeaderless(ReplicaLifecycleManager lifecycle) {
        RaftMemberComponents<?, ?, ?> engine = lifecycle.running();
        if (engine == null) {
            return lifecycle.status().whyStopped() == null && lifecycle.concernsHost()
                    ? lifecycle.status().whyNotRunning()
                    : null;
        }
        return engine.node().leader() == RawNode.NONE ? "the group \"" + lifecycle.name() + "\" has no leader" : null;
    }
}
