package dev.coracle.testkit.internal.run;

import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.MultiGroupCluster;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Starts and stops applications while hosts are isolated, and checks {@link Invariant#RUNNING_APPLICATIONS_LEAD}. */
final class ApplicationStateScenario {
    private static final int ROUNDS = 3;

    private final SimulatedDeployment<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final Set<String> callsDuringFaults;
    private final Set<Integer> notRunning = new TreeSet<>();

    ApplicationStateScenario(SimulatedDeployment<?, ?> cluster, Set<String> callsDuringFaults) {
        this.cluster = cluster;
        this.callsDuringFaults = callsDuringFaults;
        processes = cluster.processes();
    }

    static boolean isPartOf(long seed, Set<Fault> faults) {
        return seed % 4 == 3 && faults.contains(Fault.PARTITION);
    }

    void run(List<Integer> hosts, SplittableRandom random) {
        for (int round = 0; round < ROUNDS; round++) {
            processes.isolate(hosts.get(random.nextInt(hosts.size())));
            for (int host : hosts) {
                setRunning(host, random.nextInt(3) == 0);
                processes.run(Duration.ofNanos(random.nextLong(2 * SimulationTimeouts.ELECTION_NANOS)));
            }
            processes.mend();
            boolean holds = processes.runUntil(
                    () -> cluster.calls().pending().isEmpty()
                            && hasRightLeader(cluster)
                            && cluster.hostedGroups().stream().allMatch(this::hasRightLeader),
                    SimulationTimeouts.RECOVERY_LIMIT);
            CommonSimulationSteps.require(
                    Invariant.RUNNING_APPLICATIONS_LEAD,
                    holds,
                    "a group has no leader, or a wrong one, while the applications on " + notRunning
                            + " are not running: " + cluster);
        }
        hosts.forEach(host -> setRunning(host, true));
    }

    private void setRunning(int number, boolean running) {
        RaftHost host = cluster instanceof MultiGroupCluster hosts ? hosts.host(number) : null;
        Raft<?, ?, ?> member = cluster.member(number);
        if (host != null) {
            call(number, "RaftHost.setApplicationRunning/1", () -> host.setApplicationRunning(running));
        } else if (member != null) {
            call(number, "Raft.setApplicationRunning/1", () -> member.setApplicationRunning(running));
        }
        if (running) {
            notRunning.remove(number);
        } else {
            notRunning.add(number);
        }
    }

    private void call(int host, String name, Supplier<CompletableFuture<@Nullable Void>> call) {
        callsDuringFaults.add(name);
        var unused = cluster.calls()
                .make(processes.process(host), name, SimulationTimeouts.REQUEST_TIMEOUT.multipliedBy(3), call);
    }

    private boolean hasRightLeader(RaftGroupTracker<?, ?> group) {
        int leader = group.leader();
        return leader >= 0
                && (!notRunning.contains(leader)
                        || group.members(leader).stream()
                                .filter(member -> member.role() != Member.Role.LEARNER)
                                .map(member -> group.hostOf(member.id()))
                                .allMatch(host -> host < 0 || notRunning.contains(host) || group.runningId(host) == 0));
    }
}
