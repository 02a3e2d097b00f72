package dev.coracle.testkit.internal.run;

import dev.coracle.GroupCounts;
import dev.coracle.HostClient;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftStatus;
import dev.coracle.StopCheck;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.RemoteClient;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Restarts hosts or replaces their volumes one at a time, following the documented procedure. Unlike the
 * {@link SimulatedOperator}, this class decides only from what a real operator can see: readiness, reports and {@code canStop}.
 * The simulation's internal state is used only to check each decision.
 */
final class RollingMaintenance {
    private static final Duration PAUSE = Duration.ofMillis(100);
    private static final int MAX_HOSTS = 3;

    private final MultiGroupCluster cluster;
    private final SimulationEnvironment processes;
    private final SimulatedOperator operator;
    private final RemoteClient<HostClient> remote;
    private final SplittableRandom random;

    /**
     * The groups that must keep a working majority throughout the maintenance. Each is mapped to the commit index that
     * it had when the maintenance began.
     */
    private final Map<HostedGroupTracker<?, ?>, Long> working = new LinkedHashMap<>();

    /** The hosts that have been stopped. */
    private final List<Integer> maintained = new ArrayList<>();

    RollingMaintenance(
            MultiGroupCluster cluster,
            SimulatedOperator operator,
            RemoteClient<HostClient> remote,
            SplittableRandom random) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.operator = operator;
        this.remote = remote;
        this.random = random;
    }

    /** Performs the maintenance. The cluster must be healthy beforehand, and the caller must repair it afterward. */
    void run() {
        List<Integer> voters = operator.voters();
        // Skip the maintenance if a replica could fail on restart, because of a damaged file or a logged command that
        // throws. The status checks that guide the maintenance cannot predict such a failure.
        if (voters.size() < 3
                || !voters.stream().allMatch(operator::hasIntactDisk)
                || cluster.hostedGroups().stream()
                        .anyMatch(group -> !group.skips().isEmpty())) {
            return;
        }
        for (HostedGroupTracker<?, ?> group : cluster.hostedGroups()) {
            working.put(group, MaintenanceQuorumChecker.newestView(group).commit());
        }
        boolean besideStoppedGroup = random.nextBoolean();
        if (besideStoppedGroup) {
            stopEverywhere(anyGroup(), voters);
        }
        boolean replaces = random.nextBoolean();
        int first = random.nextInt(voters.size());
        for (int i = 0; i < MAX_HOSTS; i++) {
            // If one group was deliberately stopped on all hosts, replace only the first host's volume. The stopped
            // group cannot copy its log to the new volume, so canStop would correctly refuse to replace a second one.
            maintain(voters.get((first + i) % voters.size()), replaces && (i == 0 || !besideStoppedGroup));
        }
        voters.forEach(this::awaitReady);
        voters.forEach(host -> processes.host(host).stallGroup(null));
    }

    private HostedGroupTracker<?, ?> anyGroup() {
        return cluster.hostedGroups().get(random.nextInt(cluster.hostedGroups().size()));
    }

    private void stopEverywhere(HostedGroupTracker<?, ?> group, List<Integer> voters) {
        working.remove(group);
        for (int host : voters) {
            Raft<?, ?, ?> replica = Objects.requireNonNull(group.member(host));
            answer(cluster.calls()
                    .block(processes.process(host), "Raft.close/0", SimulationTimeouts.RECOVERY_LIMIT, () -> {
                        replica.close();
                        return true;
                    }));
        }
        int asked = voters.get(0);
        RaftHost host = Objects.requireNonNull(cluster.host(asked));
        answer(cluster.calls()
                        .make(
                                processes.process(asked),
                                "RaftHost.reports/0",
                                InspectionApiChecker.REPORT_TIMEOUT,
                                host::reports))
                .ifPresent(reports -> CommonSimulationSteps.require(
                        Invariant.TROUBLE_IS_REPORTED,
                        GroupCounts.unserved(reports) > 0,
                        group.name() + " has stopped on all hosts, and counts as served: " + reports));
    }

    private void maintain(int host, boolean newVolume) {
        long id = cluster.id(host);
        await("host " + host + " may never stop", () -> {
            HostClient client = remote.get();
            CompletableFuture<StopCheck> call = cluster.calls()
                    .make(
                            remote.process(),
                            "HostClient.canStop/1",
                            InspectionApiChecker.REPORT_TIMEOUT,
                            () -> client.canStop(id));
            Optional<StopCheck> answer = answer(remote.track(call));
            processes.note(
                    "host " + host + ": " + answer.map(StopCheck::toString).orElse("nobody tells whether it may stop"));
            return answer.filter(check -> newVolume ? check.allowsNewVolume() : check.allowsRestart())
                    .isPresent();
        });
        working.forEach((group, commit) -> MaintenanceQuorumChecker.requireWithout(host, group, commit));
        processes.note("host " + host + (newVolume ? ": gets a new volume" : ": is restarted"));
        processes.crash(host);
        maintained.add(host);
        if (newVolume) {
            operator.onDiskLost(host, id);
            processes.host(host).replaceDisk();
            boolean moves = random.nextBoolean();
            operator.rejoinAtOnce(host, moves);
            if (moves) {
                processes.move(host);
            }
        }
        if (random.nextBoolean()) {
            // Stall one replica for a while, as if it were still loading a large state after its host has started.
            processes.host(host).stallGroup(anyGroup().name());
            processes.after(
                    SimulationTimeouts.REQUEST_TIMEOUT.multipliedBy(random.nextInt(1, 10)),
                    () -> processes.host(host).stallGroup(null));
        }
        operator.start(host);
        if (random.nextBoolean()) {
            awaitReady(host);
        }
    }

    private void awaitReady(int host) {
        await("host " + host + " is never ready", () -> {
            RaftHost started = cluster.host(host);
            return started != null
                    && answer(cluster.call(host, "RaftHost.memberStatus/0", started::memberStatus))
                            .filter(RaftStatus::isReady)
                            .isPresent();
        });
    }

    /**
     * Polls until a condition holds. While waiting, restarts any host whose start has failed, as a process supervisor
     * would.
     */
    private void await(String otherwise, BooleanSupplier condition) {
        Duration end = processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT);
        while (!condition.getAsBoolean()) {
            if (processes.time().compareTo(end) >= 0) {
                throw new Violation(Invariant.MAINTENANCE_ENDS, otherwise + ": " + cluster, null);
            }
            processes.run(PAUSE);
            maintained.stream().filter(host -> !processes.isUp(host)).forEach(operator::start);
        }
    }

    private <T> Optional<T> answer(CompletableFuture<T> call) {
        return processes.runUntilDone(call, SimulationTimeouts.RECOVERY_LIMIT) && !call.isCompletedExceptionally()
                ? Optional.of(call.join())
                : Optional.empty();
    }
}
