package dev.coracle.testkit.internal.fault;

import dev.coracle.testkit.Fault;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.time.Duration;
import java.util.SplittableRandom;

/** Ends processes, disturbs their clocks, and makes their application code slow, hanging or throwing. */
public final class ProcessFaults {
    private final SimulationEnvironment processes;
    private final FaultScheduler timer;

    /**
     * Whether a clock fault may make a host's clock jump, rather than only run fast or slow. Leases are safe only if
     * clocks do not jump.
     */
    private final boolean clocksJump;

    public ProcessFaults(SimulationEnvironment processes, FaultScheduler timer, boolean clocksJump) {
        this.processes = processes;
        this.timer = timer;
        this.clocksJump = clocksJump;
    }

    /** Injects a fault into a host. Returns false if the fault needs a running process and the host has none. */
    public boolean inject(Fault fault, int host, SplittableRandom random) {
        SimulatedMachine machine = processes.host(host);
        return switch (fault) {
            case POWER -> processes.ifUp(host, () -> processes.crash(host));
            case POWER_IN_WRITE -> processes.ifUp(host, () -> machine.losePowerAt(random.nextInt(30)));
            case POWER_OF_ALL -> {
                for (int i = 0; i < processes.hosts(); i++) {
                    int each = i;
                    processes.ifUp(each, () -> processes.crash(each));
                }
                yield true;
            }
            case KILL -> processes.ifUp(host, () -> processes.kill(host));
            case CLOCK -> {
                if (clocksJump && random.nextBoolean()) {
                    machine.jumpClock(random.nextLong(3 * SimulationTimeouts.ELECTION_NANOS));
                } else {
                    machine.setDrift(random.nextInt(-100_000, 100_000));
                }
                yield true;
            }
            case SLOW_MACHINE -> {
                machine.setSlowMachine(random.nextLong(3 * SimulationTimeouts.ELECTION_NANOS));
                // The repair below deliberately leaves the host overloaded, because all guarantees must also hold on an
                // overloaded host.
                machine.setOverloaded(true);
                timer.repairLater(random, () -> machine.setSlowMachine(0));
                yield true;
            }
            case SLOW_SNAPSHOTS -> {
                machine.setSlowSnapshots(random.nextLong(10 * SimulationTimeouts.ELECTION_NANOS));
                timer.repairLater(random, () -> machine.setSlowSnapshots(0));
                yield true;
            }
            case APPLICATION_THROWS -> {
                machine.setApplicationThrows(true);
                timer.after(
                        Duration.ofNanos(random.nextLong(20 * SimulationTimeouts.ELECTION_NANOS)),
                        () -> machine.setApplicationThrows(false));
                yield true;
            }
            case HANGING_MACHINE -> {
                machine.hangMachine(FaultScheduler.UNTIL_REPAIRED.toNanos());
                timer.repairLater(random, () -> machine.hangMachine(0));
                yield true;
            }
            default -> throw new IllegalArgumentException(fault + " is no fault of a process");
        };
    }
}
