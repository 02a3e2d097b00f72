package dev.coracle.scenarios.run;

import dev.coracle.Member;
import dev.coracle.scenarios.effects.EffectCommand;
import dev.coracle.scenarios.effects.SimulatedEventConsumer;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.run.CommonSimulationSteps;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A test that makes the wall clock of the current or next leader wrong by one year. The cluster must be healthy, so
 * that the majority of members with correct clocks can overrule the wrong clock.
 */
record ClockSkewScenario(OutboxClusterFixture shape, EffectWorkload load, SimulatedEventConsumer receiver) {
    private static final Duration ERROR = Duration.ofDays(365);

    /**
     * Runs the scenario. Does nothing if any group has fewer than three running voters.
     *
     * @param meanwhile runs the client load for a while
     */
    void run(SplittableRandom random, Runnable meanwhile) {
        RaftGroupTracker<EffectCommand, Long> group = shape.groups().get(0);
        if (shape.groups().stream().anyMatch(each -> votersOf(each).size() < 3)) {
            return;
        }
        SimulationEnvironment processes = group.processes();
        List<Integer> voters = votersOf(group);
        int victim = voters.get(random.nextInt(voters.size()));
        for (int host = 0; host < processes.hosts(); host++) {
            processes.host(host).setCalendar(0);
        }
        Instant now = Instant.ofEpochMilli(processes.host(victim).clock().timeMillis());
        receiver.expectTimes(time -> Duration.between(now, time).abs().compareTo(ERROR.dividedBy(2)) < 0);
        meanwhile.run();

        processes.note("the calendar of " + processes.address(victim) + " is set a year off");
        processes.host(victim).setCalendar(random.nextBoolean() ? ERROR.toMillis() : -ERROR.toMillis());
        if (group.leader() != victim
                && group.onMember(victim, "Raft.transferLeadership/1", raft -> raft.transferLeadership(raft.id()))) {
            processes.runUntil(() -> group.leader() == victim, SimulationTimeouts.REQUEST_TIMEOUT);
        }
        var unused = load.propose(victim, 0, new EffectCommand(EffectCommand.Kind.EVENT, 0, 0, 0, 0));
        meanwhile.run();
        CommonSimulationSteps.require(
                Invariant.MAJORITY_TIME,
                processes.runUntil(
                        () -> group.leader() >= 0 && group.leader() != victim, SimulationTimeouts.RECOVERY_LIMIT),
                "a leader with a wrong clock does not hand over: " + shape.cluster());
        processes.host(victim).setCalendar(0);
    }

    /** Returns the hosts of the group's running voters. */
    private static List<Integer> votersOf(RaftGroupTracker<EffectCommand, Long> group) {
        return group.leader() < 0
                ? List.of()
                : group.members(group.leader()).stream()
                        .filter(member -> member.role() != Member.Role.LEARNER)
                        .map(member -> group.hostOf(member.id()))
                        .filter(host -> host >= 0 && group.member(host) != null)
                        .toList();
    }
}
