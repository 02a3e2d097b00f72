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

/** A machine of the simulated world: an address, a clock, a disk that outlives its processes, and the one that runs. */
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

    /** How long a write to the disk takes at most; most are much faster. */
    private long slowDiskNanos;

    private long diskHangsUntilNanos;
    private long machineHangsUntilNanos;
    private boolean applicationThrows;
    private boolean nextCommandThrows;
    private int failingCheckpoints;

    /** The file whose last write the next power cut tears; null if that keeps a random choice of the unsynced writes. */
    private @Nullable Path torn;

    /** How long a turn of some agents takes at most. */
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

    /** Gives it another address. Whatever runs on it must have ended. */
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

    /** Puts in a new, empty disk. */
    public void replaceDisk() {
        replaceDisk(new SimDisk());
    }

    /** Puts in another disk. */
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
     * A process begins.
     *
     * @param afterTurn hears of each thing that the process has done
     * @param passTime lets time pass until something holds that the test waits for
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

    /** The process ends, and what was not synced is lost as chance wants it. */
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

    /** The most unsynced changes that may survive while a file still loses something. Writes end in zeros that change nothing. */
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

    /** The process ends; the machine goes on. */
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

    /** Takes the power at one of the next operations on the disk. */
    public void losePowerAt(int operation) {
        int[] left = {operation};
        disk.setFault((kind, path) -> {
            if (left[0]-- <= 0) {
                powerIsOff = true;
                throw new SimDisk.PowerOffException();
            }
        });
    }

    /** Cuts the power in the next append to the log, whose last sector does not reach the disk. */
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

    /** Tells whether a process of this host still has an effect on the world. */
    boolean hasPower() {
        return !powerIsOff;
    }

    /** Looks whether the process has outlived its machine. */
    void afterTurn(SimProcess turned) {
        if (powerIsOff && turned == process) {
            crash();
        }
    }

    /** Lets the disk be slow now and then: up to so long for a write. 0 ends it. */
    public void setSlowDisk(long nanos) {
        slowDiskNanos = nanos;
    }

    /** Lets applying be slow: up to so long for a turn. 0 ends it. */
    public void setSlowMachine(long nanos) {
        slowMachineNanos = nanos;
    }

    /** Lets writing snapshots be slow: up to so long for a turn. 0 ends it. */
    public void setSlowSnapshots(long nanos) {
        slowSnapshotNanos = nanos;
    }

    /** Sets how long writing a snapshot takes at most without any fault. */
    public void setUsualSnapshotTime(long nanos) {
        usualSnapshotNanos = nanos;
    }

    /** How long an agent takes besides. */
    long delayNanos(String agent) {
        long most = agent.equals("apply")
                ? slowMachineNanos
                : agent.equals("snapshot") ? usualSnapshotNanos + slowSnapshotNanos : 0;
        return agent.equals("storage") ? diskDelayNanos() : most == 0 ? 0 : random.nextLong(most);
    }

    /** Tells whether an agent is stuck, and gets no turn. */
    boolean isStuck(String agent) {
        long now = events.nowNanos();
        return (now < diskHangsUntilNanos && agent.equals("storage"))
                || (now < machineHangsUntilNanos && agent.equals("apply"));
    }

    public boolean applicationThrows() {
        return applicationThrows;
    }

    /** Makes the next command that is sent by way of this host throw in every state machine. */
    public void makeNextCommandThrow() {
        nextCommandThrows = true;
    }

    public boolean takeThrowingCommand() {
        boolean spoiled = nextCommandThrows;
        nextCommandThrows = false;
        return spoiled;
    }

    /** Makes so many of the next checkpoints on this host throw. */
    public void failCheckpoints(int count) {
        failingCheckpoints = count;
    }

    public boolean takeFailedCheckpoint() {
        return failingCheckpoints-- > 0;
    }

    public void setApplicationThrows(boolean value) {
        applicationThrows = value;
    }

    /** Lets the state machine hang for so long from now on. */
    public void hangMachine(long nanos) {
        machineHangsUntilNanos = events.nowNanos() + nanos;
    }

    /** Lets the disk hang for so long from now on. */
    public void hangDisk(long nanos) {
        diskHangsUntilNanos = events.nowNanos() + nanos;
    }

    /** Ends all that was done to the disk, the application and the clock. */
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

    /** How long the next write takes. */
    private long diskDelayNanos() {
        long delay = random.nextLong(DISK_NANOS);
        if (slowDiskNanos > 0 && random.nextInt(20) == 0) {
            delay += random.nextLong(slowDiskNanos);
        }
        return delay;
    }

    /** Lets the clock run faster or slower, by so many parts in a million. */
    public void setDrift(int partsPerMillion) {
        clock.setDrift(partsPerMillion);
    }

    /** Lets the clock jump ahead, as after a suspension. */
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
            // The drift is spread evenly: in steps, it would set a slow clock back.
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
