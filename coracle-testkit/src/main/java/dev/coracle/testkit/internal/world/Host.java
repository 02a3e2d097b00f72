package dev.coracle.testkit.internal.world;

import dev.coracle.node.Clock;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.internal.base.EventQueue;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated machine. It has an address, a clock, a disk that outlives its processes, and at most one running process.
 */
public final class Host {
    private static final long DISK_NANOS = 100_000;

    private String address;
    private final EventQueue events;
    private final SplittableRandom random;
    private final HostClock clock;
    private final SnapshotReception reception;
    private SimDisk disk = new SimDisk();
    private @Nullable SimProcess process;
    private boolean powerIsOff;

    /** The maximum extra delay of an occasional slow write to the disk; 0 while the disk is not slow. */
    private long slowDiskNanos;

    private long diskHangsUntilNanos;
    private long machineHangsUntilNanos;
    private boolean applicationThrows;
    private boolean nextCommandThrows;
    private int failingCheckpoints;

    /**
     * The file that the next power cut must leave with a torn (incomplete) last write. Null for an ordinary power cut,
     * which keeps a random part of the unsynced writes.
     */
    private @Nullable Path torn;

    /**
     * The maximum delay before each step of the thread that applies commands; 0 while the state machine is not slow.
     */
    private long slowMachineNanos;

    private long slowSnapshotNanos;
    private long usualSnapshotNanos;

    Host(String address, EventQueue events, SplittableRandom random) {
        this.address = address;
        this.events = events;
        this.random = random;
        this.clock = new HostClock(events, random.nextLong(1L << 40));
        this.reception = new SnapshotReception(events);
    }

    public String address() {
        return address;
    }

    /** Gives this host a new address. Its process must have ended. */
    void move(String newAddress) {
        address = newAddress;
    }

    public Clock clock() {
        return clock;
    }

    public SimDisk disk() {
        return disk;
    }

    public SnapshotReception reception() {
        return reception;
    }

    /** Replaces this host's disk by a new, empty one. */
    public void replaceDisk() {
        replaceDisk(new SimDisk());
    }

    /** Replaces this host's disk by {@code other}. */
    public void replaceDisk(SimDisk other) {
        disk = other;
    }

    @Nullable
    public SimProcess process() {
        return process;
    }

    public boolean isUp() {
        return process != null;
    }

    /**
     * Starts a process on this host, which must have none.
     *
     * @param afterTurn is called after each step of the process
     * @param passTime runs the simulation until a condition holds; used when the test's own thread waits for the
     *     process
     */
    public SimProcess boot(
            SimulatedNetwork network, Consumer<SimProcess> afterTurn, Consumer<BooleanSupplier> passTime) {
        if (process != null) {
            throw new IllegalStateException(address + " runs already");
        }
        powerIsOff = false;
        SimProcess started = new SimProcess(this, events, random.split(), network, afterTurn, passTime);
        process = started;
        return started;
    }

    /** Cuts the power: the process ends, and a random part of the unsynced writes is lost. */
    void crash() {
        endProcess();
        if (torn != null) {
            int kept = longestIncompletePrefix(torn);
            disk.crashKeeping(change -> change < kept);
        } else {
            disk.crash(bound -> random.nextInt(bound));
        }
        torn = null;
    }

    /**
     * Finds where a power cut must strike to tear the last write to {@code file}. Returns the largest number of
     * unsynced disk changes, oldest first, that can survive while the file still ends up incomplete. Dropping only the
     * last change is not always enough, because that change may write zeros over zeros. So this method compares the
     * file's contents.
     */
    private int longestIncompletePrefix(Path file) {
        int kept = disk.unsynced();
        byte[] whole = afterPowerCut(file, kept);
        while (kept > 0 && Arrays.equals(whole, afterPowerCut(file, kept))) {
            kept--;
        }
        return kept;
    }

    private byte @Nullable [] afterPowerCut(Path file, int kept) {
        SimDisk copy = disk.copy();
        copy.crashKeeping(change -> change < kept);
        return copy.durableBytes(file, 0, Integer.MAX_VALUE);
    }

    /** Kills the process. The host keeps running, so unsynced writes survive. */
    public void kill() {
        endProcess();
        disk.kill();
    }

    private void endProcess() {
        SimProcess ending = process;
        process = null;
        if (ending != null) {
            ending.end();
        }
    }

    /** Cuts the power at a later disk operation, after {@code operation} more have succeeded. */
    public void losePowerAt(int operation) {
        int[] left = {operation};
        disk.setFault((kind, path) -> {
            if (left[0]-- <= 0) {
                powerIsOff = true;
                throw new SimDisk.PowerOffException();
            }
        });
    }

    /** Cuts the power during the next append to the log, so that the last sector of that append is lost. */
    public void tearNextAppend() {
        disk.setFault((kind, path) -> {
            if (kind == SimDisk.Operation.SYNC && path.toString().endsWith(".wal")) {
                powerIsOff = true;
                torn = path;
            }
            if (powerIsOff) {
                throw new SimDisk.PowerOffException();
            }
        });
    }

    /**
     * Tells whether the host has power. If the power is cut in the middle of an event, the process's code still runs to
     * the end of that event, but must have no further effects.
     */
    boolean hasPower() {
        return !powerIsOff;
    }

    /** Called after each step of a process. If the power was cut during that step, crashes the host now. */
    void afterTurn(SimProcess stepped) {
        if (powerIsOff && stepped == process) {
            crash();
        }
    }

    /** Delays occasional writes to the disk by up to {@code nanos}. A value of 0 ends the delays. */
    public void setSlowDisk(long nanos) {
        slowDiskNanos = nanos;
    }

    /** Delays each step of the thread that applies commands by up to {@code nanos}. A value of 0 ends the delays. */
    public void setSlowMachine(long nanos) {
        slowMachineNanos = nanos;
    }

    /** Delays each step of the thread that writes snapshots by up to {@code nanos}. A value of 0 ends the delays. */
    public void setSlowSnapshots(long nanos) {
        slowSnapshotNanos = nanos;
    }

    /** Sets the maximum delay before each step of the snapshot-writing thread in normal operation, without a fault. */
    public void setUsualSnapshotTime(long nanos) {
        usualSnapshotNanos = nanos;
    }

    /**
     * Returns a random delay before the next step of the member's thread with this name, to simulate a slow disk or
     * state machine.
     */
    long delayNanos(String agent) {
        long most = agent.equals("apply")
                ? slowMachineNanos
                : agent.equals("snapshot") ? usualSnapshotNanos + slowSnapshotNanos : 0;
        return agent.equals("storage") ? diskDelayNanos() : most == 0 ? 0 : random.nextLong(most);
    }

    /** Tells whether the member's thread with this name is blocked, because the disk or the state machine hangs. */
    boolean isStuck(String agent) {
        long now = events.nowNanos();
        return (now < diskHangsUntilNanos && agent.equals("storage"))
                || (now < machineHangsUntilNanos && agent.equals("apply"));
    }

    public boolean applicationThrows() {
        return applicationThrows;
    }

    /** Makes the next command that a client sends through this host throw in the state machine of every member. */
    public void makeNextCommandThrow() {
        nextCommandThrows = true;
    }

    public boolean takeThrowingCommand() {
        boolean spoiled = nextCommandThrows;
        nextCommandThrows = false;
        return spoiled;
    }

    /** Makes the next {@code count} checkpoints on this host throw. */
    public void failCheckpoints(int count) {
        failingCheckpoints = count;
    }

    public boolean takeFailedCheckpoint() {
        return failingCheckpoints-- > 0;
    }

    public void setApplicationThrows(boolean value) {
        applicationThrows = value;
    }

    /** Makes the state machine hang for {@code nanos} from now. A value of 0 ends a hang. */
    public void hangMachine(long nanos) {
        machineHangsUntilNanos = events.nowNanos() + nanos;
    }

    /** Makes the disk hang for {@code nanos} from now. A value of 0 ends a hang. */
    public void hangDisk(long nanos) {
        diskHangsUntilNanos = events.nowNanos() + nanos;
    }

    /** Ends all faults of this host's disk, application and clock. */
    public void recover() {
        slowDiskNanos = 0;
        slowMachineNanos = 0;
        slowSnapshotNanos = 0;
        hangDisk(0);
        hangMachine(0);
        applicationThrows = false;
        nextCommandThrows = false;
        failingCheckpoints = 0;
        reception.recover();
        clock.setDrift(0);
        disk.clearFault();
        disk.setCapacity(Long.MAX_VALUE);
    }

    /** Returns a random duration for the next write to the disk. */
    private long diskDelayNanos() {
        long delay = random.nextLong(DISK_NANOS);
        if (slowDiskNanos > 0 && random.nextInt(20) == 0) {
            delay += random.nextLong(slowDiskNanos);
        }
        return delay;
    }

    /** Makes the clock run fast by the given parts per million, or slow if the value is negative. */
    public void setDrift(int partsPerMillion) {
        clock.setDrift(partsPerMillion);
    }

    /** Makes the clock jump ahead, as it does after a machine was suspended. */
    public void jumpClock(long nanos) {
        clock.jump(nanos);
    }

    private static final class HostClock implements Clock {
        private final EventQueue events;
        private long baseNanos;
        private long sinceNanos;
        private int driftPartsPerMillion;

        HostClock(EventQueue events, long baseNanos) {
            this.events = events;
            this.baseNanos = baseNanos;
        }

        @Override
        public long nanoTime() {
            long passed = events.nowNanos() - sinceNanos;
            // Apply the drift to fractions of a millisecond too. If it were applied only once per millisecond, a slow
            // clock would jump backwards each time.
            long withinMillisecond = passed % 1_000_000 * driftPartsPerMillion / 1_000_000;
            return baseNanos + passed + passed / 1_000_000 * driftPartsPerMillion + withinMillisecond;
        }

        void setDrift(int partsPerMillion) {
            jump(0);
            driftPartsPerMillion = partsPerMillion;
        }

        void jump(long nanos) {
            baseNanos = nanoTime() + nanos;
            sinceNanos = events.nowNanos();
        }
    }
}
