package dev.coracle.testkit.internal.run;

import dev.coracle.RaftStatus;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/**
 * Simulates a Kubernetes rollout that evicts pods or replaces their volumes. Each step starts as soon as all pods
 * report that they are ready. The rollout inspects the replicas directly only to verify that each step is safe.
 */
public final class SimulatedKubernetesRollout {

    private static final Duration PROBE_INTERVAL = Duration.ofMillis(15);
    private static final int STEPS = 3;

    private final SimulatedDeployment<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final CommonSimulationSteps steps;
    private final SimulatedOperator operator;
    private final SplittableRandom random;

    /**
     * The groups that must keep a majority throughout the rollout, each mapped to its commit index at the start of the
     * rollout.
     */
    private final Map<RaftGroupTracker<?, ?>, Long> groups = new LinkedHashMap<>();

    public SimulatedKubernetesRollout(
            SimulatedDeployment<?, ?> cluster, CommonSimulationSteps steps, SplittableRandom random) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.steps = steps;
        this.operator = steps.operator();
        this.random = random;
    }

    /** Checks whether the run with this seed should end with a rollout. */
    public static boolean isPartOf(long seed, Set<Fault> allowed) {
        return seed % 7 == 6 && allowed.contains(Fault.EMPTY_DISK);
    }

    /** Runs the rollout. Waits for the cluster to become healthy before and afterward. */
    public void run() {
        steps.recover(processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos());
        List<Integer> pods = operator.voters();
        List<RaftGroupTracker<?, ?>> all = new ArrayList<>(cluster.hostedGroups());
        all.add(cluster);
        // Skip the rollout if a replica would stop after its restart, because one of its files is damaged or a command
        // in its log throws. The rollout relies on readiness probes, which cannot predict such a failure.
        if (pods.size() < 3
                || !pods.stream().allMatch(operator::hasIntactDisk)
                || all.stream().anyMatch(group -> !group.skips().isEmpty())) {
            return;
        }
        all.forEach(group ->
                groups.put(group, MaintenanceQuorumChecker.newestView(group).commit()));
        int first = random.nextInt(pods.size());
        for (int step = 0; step < STEPS; step++) {
            awaitReady(pods);
            restart(pods.get((first + step) % pods.size()), random.nextInt(3) > 0);
        }
        awaitReady(pods);
        pods.forEach(pod -> processes.host(pod).stallGroup(null));
        steps.recover(processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos());
    }

    private void restart(int pod, boolean newVolume) {

        processes.note("all pods are ready; host " + pod + (newVolume ? " gets a new volume" : " is evicted"));
        long id = cluster.id(pod);
        List<HostedGroupTracker<?, ?>> hosted = cluster.hostedGroups().stream()
                .filter(group -> group.member(pod) != null)
                .toList();
        processes.crash(pod);
        if (newVolume) {
            operator.onDiskLost(pod, id);
            processes.host(pod).replaceDisk();
            operator.rejoinAtOnce(pod, false);
        }

        if (!hosted.isEmpty() && (newVolume || random.nextBoolean())) {
            // Simulate a replica with a large state, which takes long to load.
            processes
                    .host(pod)
                    .stallGroup(hosted.get(random.nextInt(hosted.size())).name());
            processes.after(
                    SimulationTimeouts.REQUEST_TIMEOUT,
                    () -> processes.host(pod).stallGroup(null));
        }
        operator.start(pod);
        if (random.nextBoolean()) {
            processes.run(Duration.ofNanos(random.nextLong(4 * SimulationTimeouts.ELECTION_NANOS)));
            processes.ifUp(pod, () -> processes.crash(pod));
        }
    }

    private void awaitReady(List<Integer> pods) {
        Duration end = processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT);
        for (String reason = probe(pods); !reason.isEmpty(); reason = probe(pods)) {
            if (processes.time().compareTo(end) >= 0) {
                throw new Violation(Invariant.MAINTENANCE_ENDS, reason + ": " + cluster, null);
            }
            processes.run(PROBE_INTERVAL);
            pods.stream().filter(pod -> !processes.isUp(pod)).forEach(operator::start);
        }
        // All pods are ready, so Kubernetes may now evict any one of them. Check that every group would keep its
        // majority, whichever pod is evicted.
        pods.forEach(
                pod -> groups.forEach((group, commit) -> MaintenanceQuorumChecker.requireWithout(pod, group, commit)));
    }

    /**
     * Runs the readiness probe of each pod. Returns the reason why the first unready pod is not ready, or the empty
     * string if all pods are ready.
     */
    private String probe(List<Integer> pods) {
        for (int pod : pods) {
            CompletableFuture<RaftStatus> status = cluster.status(pod);
            if (status == null
                    || !processes.runUntilDone(status, SimulationTimeouts.RECOVERY_LIMIT)
                    || status.isCompletedExceptionally()) {
                return "host " + pod + " answers no probe";
            } else if (!status.join().isReady()) {
                return "host " + pod + " is not ready: "
                        + status.join().activity().unreadyReason();
            }
        }
        return "";
    }
}
