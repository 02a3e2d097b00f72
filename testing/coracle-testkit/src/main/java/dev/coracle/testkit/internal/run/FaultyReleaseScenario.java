package dev.coracle.testkit.internal.run;

import dev.coracle.RaftStatus;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.HostedGroupTracker;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Tests that a faulty release does not report itself as ready ({@link Invariant#BAD_RELEASES_HALT}). Restarts one host
 * with a release in which one replica fails or hangs during startup. Then checks that the host never becomes ready, and
 * rolls the release back.
 */
final class FaultyReleaseScenario {
    /**
     * How long the scenario checks that the host stays unready. If a group is broken on all hosts, a starting host
     * stops waiting for it after a timeout. This duration exceeds that timeout, to check that the host keeps waiting if
     * the group works on other hosts.
     */
    private static final Duration LENGTH = SimulationTimeouts.REQUEST_TIMEOUT.multipliedBy(8);

    private @Nullable SimulatedMachine brokenHost;
    private String brokenGroup = "";

    /** Called before a state machine is created. Throws if the host runs the bad release. */
    void beforeNewMachine(SimulatedMachine host, String group) {
        if (host.equals(brokenHost) && group.equals(brokenGroup)) {
            throw new IllegalStateException("this release lacks a library");
        }
    }

    /** Runs the scenario. Waits for the cluster to become healthy before and afterward. */
    void run(MultiGroupCluster cluster, CommonSimulationSteps steps, SplittableRandom random) {
        SimulationEnvironment processes = cluster.processes();
        steps.recover(processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos());
        List<Integer> voters = steps.operator().voters();
        int host = voters.get(random.nextInt(voters.size()));
        if (voters.size() < 3 || !steps.operator().hasIntactDisk(host)) {
            return;
        }
        List<String> groups =
                cluster.hostedGroups().stream().map(HostedGroupTracker::name).toList();
        // To make the creation of a state machine fail, choose a shard other than shard 0. A starting host first
        // creates one state machine for each declared group or shard set. A failure there would stop the whole host,
        // not just one replica.
        List<String> laterShards =
                groups.stream().filter(name -> name.matches(".*/[1-9].*")).toList();
        boolean fails = !laterShards.isEmpty() && random.nextInt(3) > 0;
        List<String> candidates = fails ? laterShards : groups;
        brokenGroup = candidates.get(random.nextInt(candidates.size()));
        processes.note("host " + host + " gets a release that cannot start " + brokenGroup);
        processes.crash(host);
        if (fails) {
            brokenHost = processes.host(host);
        } else {
            processes.host(host).stallGroup(brokenGroup);
        }
        steps.operator().start(host);
        Duration end = processes.time().plus(LENGTH);
        while (processes.time().compareTo(end) < 0) {
            processes.run(CommonSimulationSteps.STEP);
            CompletableFuture<RaftStatus> status = cluster.status(host);
            CommonSimulationSteps.require(
                    Invariant.BAD_RELEASES_HALT,
                    status == null
                            || !processes.runUntilDone(status, SimulationTimeouts.RECOVERY_LIMIT)
                            || status.isCompletedExceptionally()
                            || !status.join().isReady(),
                    "host " + host + " is ready without its replica of " + brokenGroup);
        }
        processes.ifUp(host, () -> processes.crash(host));
        brokenHost = null;
        processes.host(host).stallGroup(null);
        steps.recover(processes.time().plus(SimulationTimeouts.RECOVERY_LIMIT).toNanos());
    }
}
