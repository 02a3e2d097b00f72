package dev.coracle.internal.hosts.replicas;

import dev.coracle.GroupCounts;
import dev.coracle.GroupStatus;
import dev.coracle.MemberActivity;
import dev.coracle.RaftStatus;
import dev.coracle.Usage;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.hosts.root.ReplacementHostReadinessGate;
import dev.coracle.internal.hosts.root.ReplicaPlacementCoordinator;
import dev.coracle.internal.hosts.root.ReplicaReportCollector;
import dev.coracle.internal.management.status.HostedGroupsStatus;
import dev.coracle.internal.management.status.MemberStatusProvider;
import dev.coracle.internal.management.status.ReplicaReport;
import dev.coracle.internal.management.status.WarningClassifier;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.node.Reply;
import dev.coracle.node.text.Reason;
import dev.coracle.node.text.Warnings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Adds the state of a host's groups to the host's status and readiness. The replicas are queried only when a status is
 * requested, so an idle host does no work. Thread-safe.
 */
public final class HostHealth implements HostedGroupsStatus {
    /** How long to wait for the replicas' status. It is below the one-second timeout of health probes. */
    private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(750);

    /**
     * How long a starting host stays unready while it waits for confirmation that its list of groups is up to date, in
     * election timeouts. The confirmation comes from the leader of the cluster's metadata group (the root group).
     */
    private static final int CONFIRMATION_TIMEOUTS = 5;

    private static final String SERVES_ALONE = Reason.GROUPS_SERVE_ALONE.words()
            + ". No host can join, and no group can be created, deleted or moved, until a majority of the hosts is running";

    private static final ReplicaReportCollector.Answers NO_ANSWERS = new ReplicaReportCollector.Answers(Map.of());

    private final long host;
    private final Supplier<GroupCatalogueState> catalogue;
    private final ReplacementHostReadinessGate readinessGate;
    private final ReplicaPlacementCoordinator placement;
    private final LocalReplicaRegistry replicas;
    private final ReplicaStatusCollector reports;
    private final ReplicaReportCollector reportCollector;
    private final MemberTiming timing;
    private final HostStartupReadiness readiness;
    private volatile ReplicaStatusSummary latest;
    private volatile long startNanos;

    /**
     * The other hosts' latest reports on their replicas. They are collected only while this host is starting and needs
     * them to decide whether it is ready. Otherwise this field holds no reports.
     */
    private volatile ReplicaReportCollector.Answers otherHosts = NO_ANSWERS;

    /**
     * Creates the health view of a host.
     *
     * @param patienceNanos how long a starting host waits for a replica that makes no progress
     */
    public HostHealth(
            long host,
            Supplier<GroupCatalogueState> catalogue,
            ReplacementHostReadinessGate readinessGate,
            ReplicaPlacementCoordinator placement,
            LocalReplicaRegistry replicas,
            ReplicaStatusCollector reports,
            ReplicaReportCollector reportCollector,
            MemberTiming timing,
            long patienceNanos) {
        this.host = host;
        this.catalogue = catalogue;
        this.readinessGate = readinessGate;
        this.placement = placement;
        this.replicas = replicas;
        this.reports = reports;
        this.reportCollector = reportCollector;
        this.timing = timing;
        readiness = new HostStartupReadiness(host, patienceNanos, this::otherReplicas);
        latest = new ReplicaStatusSummary(host, List.of(), 0);
    }

    /**
     * Polls this host's status until the host is ready for the first time. Readiness is updated only when the status is
     * requested, so without polling it would depend on the timing of outside requests.
     */
    public void watchStart(MemberStatusProvider root, World.Worker worker) {
        startNanos = timing.nanoTime();
        askUntilReady(root, worker);
    }

    private void askUntilReady(MemberStatusProvider root, World.Worker worker) {
        if (readiness.isReady()) {
            otherHosts = NO_ANSWERS;
            return;
        }
        Runnable again = () -> worker.schedule(() -> askUntilReady(root, worker), timing.electionNanos());
        Runnable ask = () -> root.status(
                timing.requestDeadlineNanos(), ReplyCallbackFactory.of(status -> again.run(), failure -> again.run()));
        if (readiness.needsSurvey()) {
            List<Long> others = catalogue.get().groups().values().stream()
                    .flatMap(this::otherHostsOf)
                    .distinct()
                    .toList();
            var unused = reportCollector.ask(others, GroupAddressBook.TIMEOUT).thenAccept(answers -> {
                otherHosts = answers;
                worker.execute(ask);
            });
        } else {
            ask.run();
        }
    }

    private Stream<Long> otherHostsOf(GroupMetadata group) {
        return group.hosts().stream().filter(other -> other != host);
    }

    private List<Optional<GroupStatus>> otherReplicas(String group) {
        GroupMetadata metadata = catalogue.get().group(group);
        if (metadata == null) {
            return List.of();
        }
        Map<Long, ReplicaReport> found = otherHosts.of(metadata);
        return otherHostsOf(metadata)
                .map(other -> Optional.ofNullable(found.get(other)).map(ReplicaReport::status))
                .toList();
    }

    @Override
    public void addTo(RaftStatus root, long deadlineNanos, Reply<RaftStatus> reply) {
        // If this host replaces another, it may still be waiting for that host's replicas. Check this before reading
        // the catalogue. If the wait is over, the catalogue is then sure to list the replicas that this host has taken
        // over.
        String missing = readinessGate.unreadyReason();
        GroupCatalogueState state = catalogue.get();
        long nowNanos = timing.nanoTime();
        List<ReplicaLifecycleManager> own = replicas.own();
        int elsewhere = replicas.slots().size() - own.size();
        var unused = reports.ask(own, nowNanos + Math.min(SAMPLE_NANOS, deadlineNanos - nowNanos))
                .thenAccept(samples -> {
                    ReplicaStatusSummary summary = new ReplicaStatusSummary(host, samples, elsewhere);
                    latest = summary;
                    boolean servesAlone =
                            WarningClassifier.hearsNoLeader(root.activity().unreadyReason())
                                    && samples.stream().anyMatch(sample -> sample.isCaughtUp(host));
                    Warnings warnings = Warnings.join(Stream.of(
                            Warnings.of(Reason.GROUPS_SERVE_ALONE, servesAlone ? List.of(SERVES_ALONE) : List.of()),
                            root.warnings(),
                            summary.warnings(),
                            placement.warnings()));
                    String reason = unreadyReason(root, servesAlone, missing, state, samples);
                    reply.done(with(root, warnings, reason, servesAlone));
                });
    }

    private String unreadyReason(
            RaftStatus root,
            boolean servesAlone,
            String missing,
            GroupCatalogueState state,
            List<ReplicaStatusSample> samples) {
        boolean hasJustStarted =
                !readiness.isReady() && timing.nanoTime() - startNanos < CONFIRMATION_TIMEOUTS * timing.electionNanos();
        if (!root.isReady() && (!servesAlone || hasJustStarted)) {
            readiness.onHostUnready();
            return root.activity().unreadyReason();
        }
        // Report the host as not ready if the running application version is incompatible with a replica's log. This
        // halts a rolling deployment of that version at this host.
        for (ReplicaLifecycleManager lifecycle : replicas.slots()) {
            if (lifecycle.contradictsLog()) {
                return "its application contradicts the log of \"" + lifecycle.name() + "\"; start the previous one";
            }
        }
        String schemaProblem = replicas.schemaProblem();
        if (readiness.isReady() || !schemaProblem.isEmpty()) {
            return schemaProblem;
        }
        Set<String> sampled =
                samples.stream().map(sample -> sample.status().name()).collect(Collectors.toSet());
        if (state.groups().values().stream()
                .anyMatch(group -> group.concerns(host) && !sampled.contains(group.name()))) {
            return "it is starting its replicas";
        }
        return readiness.update(
                samples.stream()
                        .filter(sample -> isAwaited(sample.status(), state))
                        .toList(),
                state.hosts(),
                missing,
                timing.nanoTime());
    }

    private boolean isAwaited(GroupStatus group, GroupCatalogueState state) {
        GroupMetadata metadata = state.group(group.name());
        if (metadata == null) {
            return state.hosts().contains(host) && !placement.declarers().othersLack(group.type());
        }
        ReplicaMetadata replica = metadata.replicaOn(host);
        ReplicaLifecycleManager lifecycle = replicas.lifecycle(group.name());
        if (replica == null || lifecycle == null || lifecycle.isIdleByChoice()) {
            return false;
        }
        // Wait for every replica that votes, even one that is being moved, because its group's quorum depends on it.
        boolean votes = group.voters().contains(host);
        boolean knowsVoters = group.leader() != 0 && group.unreadyReason().isEmpty();
        return votes || (replica.leaving() ? !knowsVoters : metadata.target() != host);
    }

    private static RaftStatus with(RaftStatus root, List<String> warnings, String unreadyReason, boolean servesAlone) {
        MemberActivity own = root.activity();
        MemberActivity activity = new MemberActivity(
                own.leaderCommit(),
                own.pendingProposals(),
                own.openRequestBytes(),
                own.outstandingWrites(),
                own.elections(),
                own.leaderChanges(),
                own.failedCommands(),
                own.failedReads(),
                unreadyReason,
                own.vitals(),
                servesAlone,
                own.automaticRemovals());
        return new RaftStatus(
                root.id(),
                root.role(),
                root.term(),
                root.vote(),
                root.leader(),
                root.commit(),
                root.applied(),
                root.firstIndex(),
                root.lastIndex(),
                root.snapshotIndex(),
                root.syncs(),
                root.configuration(),
                root.progress(),
                root.members(),
                warnings,
                activity);
    }

    @Override
    public boolean isStarting() {
        return !readiness.isReady();
    }

    @Override
    public GroupCounts counts() {
        return latest.counts();
    }

    @Override
    public List<Usage> usage() {
        return latest.usage();
    }
}
