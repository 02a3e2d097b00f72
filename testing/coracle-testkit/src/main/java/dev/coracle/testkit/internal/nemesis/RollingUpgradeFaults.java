package dev.coracle.testkit.internal.nemesis;

import dev.coracle.testkit.internal.application.ApplicationVersionTracker;
import dev.coracle.testkit.internal.application.SimulatedApplication;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.fault.FaultScheduler;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.SplittableRandom;

/**
 * Injects rolling upgrades of the {@link SimulatedApplication}, and rolls single members back to the previous version.
 * Meanwhile, clients send commands that need the new version.
 */
final class RollingUpgradeFaults {
    private static final long ROLLOUT_NANOS = SimulationTimeouts.ELECTION_NANOS;
    private static final int WRITES = 12;

    private final SimulationEnvironment processes;
    private final ApplicationVersionTracker releases;
    private final SimulatedOperator operator;
    private final MembershipFaults members;
    private final AvailabilityCheck.Writer writer;
    private final FaultScheduler timer;

    RollingUpgradeFaults(
            SimulationEnvironment processes,
            ApplicationVersionTracker releases,
            SimulatedOperator operator,
            MembershipFaults members,
            AvailabilityCheck.Writer writer,
            FaultScheduler timer) {
        this.processes = processes;
        this.releases = releases;
        this.operator = operator;
        this.members = members;
        this.writer = writer;
        this.timer = timer;
    }

    /**
     * Simulates a rolling upgrade to a new application version. Once a command has used the new version, one host is
     * started with the old version: either {@code victim} or a newly added host.
     */
    void inject(int victim, SplittableRandom random) {
        Runnable comeBack = () -> {
            if (random.nextBoolean() && members.join(1)) {
                rollBack(processes.hosts() - 1, random);
            } else {
                rollBack(victim, random);
            }
        };
        releases.publish(victim % 2 == 0, () -> within(SimulationTimeouts.TICK.toNanos(), random, comeBack));
        for (int i = 0; i < processes.hosts(); i++) {
            int host = i;
            within(ROLLOUT_NANOS, random, () -> {
                if (!processes.isUp(host) || releases.isOutdated(processes.host(host))) {
                    restart(host, random);
                }
            });
        }
        for (int i = 0; i < WRITES; i++) {
            within(
                    6 * ROLLOUT_NANOS,
                    random,
                    () -> releases.withNewCommands(() -> writer.write(random.nextInt(processes.hosts()), index -> {})));
        }
        if (random.nextBoolean()) {
            within(2 * ROLLOUT_NANOS, random, comeBack);
        }
    }

    /**
     * Restarts the member on a host with the previous application version. The rollback lasts only until that member
     * restarts again.
     */
    private void rollBack(int host, SplittableRandom random) {
        processes.note("host " + host + ": is rolled back");
        releases.withPreviousVersion(() -> restart(host, random));
    }

    private void restart(int host, SplittableRandom random) {
        if (random.nextBoolean()) {
            processes.crash(host);
        } else if (processes.isUp(host)) {
            processes.kill(host);
        }
        operator.start(host);
    }

    private void within(long nanos, SplittableRandom random, Runnable action) {
        timer.unlessEnded(Duration.ofNanos(random.nextLong(nanos)), action);
    }
}
