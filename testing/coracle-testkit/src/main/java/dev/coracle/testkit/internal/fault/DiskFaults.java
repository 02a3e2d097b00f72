package dev.coracle.testkit.internal.fault;

import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.Fault;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.IOException;
import java.util.SplittableRandom;

/** Makes a host's disk slow, hanging, full or failing. None of these faults loses data that was synced. */
public final class DiskFaults {
    private final SimulationEnvironment processes;
    private final FaultScheduler timer;

    public DiskFaults(SimulationEnvironment processes, FaultScheduler timer) {
        this.processes = processes;
        this.timer = timer;
    }

    /** Injects a disk fault into {@code host}. Returns true if the fault was injected, and false if it was skipped. */
    public boolean inject(Fault fault, int host, SplittableRandom random) {
        SimulatedMachine machine = processes.host(host);
        return switch (fault) {
            case SLOW_DISK -> {
                machine.setSlowDisk(random.nextLong(SimulationTimeouts.ELECTION_NANOS));
                timer.repairLater(random, () -> machine.setSlowDisk(0));
                yield true;
            }
            case HANGING_DISK -> {
                machine.hangDisk(FaultScheduler.UNTIL_REPAIRED.toNanos());
                timer.repairLater(random, () -> machine.hangDisk(0));
                yield true;
            }
            case FULL_DISK -> {
                SimDisk disk = machine.disk();
                disk.setCapacity(disk.usedBytes() + random.nextLong(100_000));
                timer.repairLater(random, () -> disk.setCapacity(Long.MAX_VALUE));
                yield true;
            }
            case SYNC_ERROR ->
                processes.ifUp(
                        host,
                        () -> machine.disk().setFault(SimDisk.failing(SimDisk.Operation.SYNC, 1 + random.nextInt(10))));
            case WRITE_ERROR -> processes.ifUp(host, () -> failWrite(host, random));
            default -> throw new IllegalArgumentException(fault + " is no fault of a disk");
        };
    }

    /** Makes one of the next writes to a host's disk fail, possibly after some of its bytes were written. */
    private void failWrite(int host, SplittableRandom random) {
        int[] left = {random.nextInt(10)};
        boolean partly = random.nextBoolean();
        int bytes = random.nextInt(600);
        processes.host(host).disk().setFault((operation, path) -> {
            if (operation == SimDisk.Operation.WRITE && left[0]-- == 0) {
                throw partly ? new SimDisk.ShortWriteException(bytes) : new IOException("Input/output error");
            }
        });
    }
}
