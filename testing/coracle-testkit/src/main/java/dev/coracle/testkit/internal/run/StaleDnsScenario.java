package dev.coracle.testkit.internal.run;

import dev.coracle.Raft;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.fault.FaultScheduler;
import dev.coracle.testkit.internal.nemesis.AvailabilityCheck;
import dev.coracle.testkit.internal.nemesis.FaultInjectionTarget;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulatedNetwork;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Simulates a stale DNS entry, in which the name of one member of a healthy group resolves to another member. The wrong
 * member must not respond in its place. Soon after the name is corrected, a third member must reach the leader again,
 * even though its connection to the wrong address is still open.
 */
final class StaleDnsScenario {
    private static final Duration STEP = Duration.ofNanos(SimulationTimeouts.ELECTION_NANOS);
    private static final int MAX_STEPS = 20;

    private final RaftGroupTracker<?, ?> group;
    private final AvailabilityCheck.Writer writer;
    private final SimulationEnvironment processes;
    private final SimulatedNetwork network;

    StaleDnsScenario(FaultInjectionTarget target) {
        group = target.group();
        writer = target.writer();
        processes = group.processes();
        network = processes.network();
    }

    /**
     * Runs the scenario. Does nothing unless the cluster is healthy and has a leader and at least two other running
     * members.
     */
    void run(SimulatedOperator operator) {
        int leader = group.leader();
        int[] others = IntStream.range(0, processes.hosts())
                .filter(host -> host != leader && operator.isMember(host) && group.member(host) != null)
                .toArray();
        if (leader >= 0 && others.length >= 2 && operator.isHealthy()) {
            answerForAnother(leader, others[0], others[1]);
            outlastTheName(leader, others[0], others[1]);
        }
    }

    private void answerForAnother(int leader, int caller, int absent) {
        String name = processes.address(absent);
        processes.note(name + " leads to the leader, while its own host applies nothing");
        network.lead(name, processes.address(leader));
        SimulatedMachine hanging = processes.host(absent);
        hanging.setFaultyGroup(null);
        hanging.hangMachine(FaultScheduler.UNTIL_REPAIRED.toNanos());
        CompletableFuture<Long> written = new CompletableFuture<>();
        writer.write(leader, written::complete);
        Raft<?, ?, ?> raft = group.member(caller);
        if (processes.runUntilDone(written, STEP) && raft != null) {
            CompletableFuture<?> applied = raft.awaitAppliedEverywhere(written.join());
            processes.runUntilDone(applied, STEP);
            CommonSimulationSteps.require(
                    Invariant.CERTAINTY,
                    !applied.isDone() || applied.isCompletedExceptionally(),
                    "the leader has answered for " + name + ", which has applied nothing");
        }
        hanging.hangMachine(0);
        network.lead(name, name);
    }

    private void outlastTheName(int leader, int caller, int other) {
        String name = processes.address(leader);
        processes.note(name + " leads to a follower");
        network.reset(processes.address(caller), name);
        network.lead(name, processes.address(other));
        processes.run(STEP);
        writer.write(caller, index -> {});
        processes.run(STEP);
        network.lead(name, name);
        CompletableFuture<Long> written = new CompletableFuture<>();
        for (int i = 0; i < MAX_STEPS && !written.isDone(); i++) {
            writer.write(caller, written::complete);
            processes.runUntilDone(written, STEP);
        }
        CommonSimulationSteps.require(
                Invariant.MAJORITY_SERVES,
                written.isDone() || group.member(caller) == null,
                "host " + caller + " does not reach its leader, although all names are right again");
    }
}
