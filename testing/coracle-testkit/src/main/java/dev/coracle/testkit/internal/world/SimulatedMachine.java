package dev.coracle.testkit.internal.world;

import dev.coracle.node.Clock;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.internal.base.EventQueue;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated machine. It has an address, a clock, a disk that outlives its processes, and at most one running process.
 */
public final class SimulatedMachine {
    /** The wall-clock time at which every simulation begins, as an accurate clock would show it. */
    private static final Instant EPOCH = Instant.parse("2030-01-01T00:00:00Z");

    private static final long DISK_NANOS = 100_000;

    private String address;
    private final EventQueue events;
    private final SplittableRandom random;
    private final HostClock clock;
    private final SnapshotReceiverLimits reception;
    private SimDisk disk = new SimDisk();
    private @Nullable SimProcess process;
    private boolean powerIsOff;

    /**
     * The maximum delay that the slow-disk fault adds to an occasional disk write; 0 while that fault is not active.
     */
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
     * Simulates a slow state machine: the thread that applies commands waits a random time, up to this value, before
     * each piece of work. 0 while the state machine is not slow.
     */
    private long slowMachineNanos;

    /** The simulated time that the state machine needs for each command. */
    private long commandNanos;

    /** Whether this machine simulates an overloaded CPU for the Raft groups that run on it. */
    private boolean overloaded;

    /** The only hosted group that a slow or hanging state machine fault affects; null if it affects all groups. */
    private @Nullable String faultyGroup;

    /** The hosted group whose state machine hangs even after {@link #recover}, or null. */
    private @Nullable String stalledGroup;

    private long slowSnapshotNanos;
    private long usualSnapshotNanos;

    SimulatedMachine(String address, EventQueue events, SplittableRandom random) {
        this.address = address;
        this.events = events;
        this.random = random;
        this.clock = new HostClock(events, random.nextLong(1L << 40));
        this.reception = new SnapshotReceiverLimits(events);
    }

    public String address() {
        return address;
    }

    /** Gives this host a new network address. Call this only while no process runs on the host. */
    void move(String newAddress) {
        address = newAddress;
    }

    public Clock clock() {
        return clock;
    }

    public SimDisk disk() {
        return disk;
    }

    public SnapshotReceiverLimits reception() {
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
     * Starts a process on this host. No other process may be running on the host.
     *
     * @param afterTurn is called each time a simulated thread of the new process has done a piece of work
     * @param passTime runs the simulation until a given condition holds; the process calls it when the test's own
     *     thread has to wait for the process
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

    /** Cuts this host's power. The host's process ends, and the disk loses a random subset of its unsynced writes. */
    public void crash() {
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
     * Returns the largest n such that {@code file} is incomplete after a power cut that keeps only the first n unsynced
     * disk changes. Losing just the last change may not be enough, because that change may have written zeros over
     * zeros.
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

    /** Kills this host's process. Unlike a power cut, this does not lose the disk's unsynced writes. */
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

    /**
     * Schedules a power cut in the middle of disk activity. {@code operation} is the number of disk operations that
     * still succeed; the power fails during the next one after those.
     */
    public void losePowerAt(int operation) {
        int[] left = {operation};
        disk.setFault((kind, path) -> {
            if (left[0]-- <= 0) {
                powerIsOff = true;
                throw new SimDisk.PowerOffException();
            }
        });
    }

    /**
     * Schedules a power cut for the next append to the Raft log on this host. The cut leaves the append incomplete: the
     * last disk sector that the append changes is lost.
     */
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
     * Tells whether this host has power. The simulation cannot stop a process in the middle of a simulated event, so
     * after a power cut the process's code runs on to the end of the event. Callers use this method to keep that code
     * from having any effect.
     */
    boolean hasPower() {
        return !powerIsOff;
    }

    /**
     * Called each time a simulated thread of the process {@code stepped} has done a piece of work. If the power failed
     * during that work, this method ends the process and crashes the disk.
     */
    void afterTurn(SimProcess stepped) {
        if (powerIsOff && stepped == process) {
            crash();
        }
    }

    /** Delays occasional writes to the disk by up to {@code nanos}. A value of 0 ends the delays. */
    public void setSlowDisk(long nanos) {
        slowDiskNanos = nanos;
    }

    /**
     * Simulates a slow state machine: the thread that applies commands will wait a random time of up to {@code nanos}
     * before each piece of work. A value of 0 ends the delays.
     */
    public void setSlowMachine(long nanos) {
        slowMachineNanos = nanos;
    }

    /**
     * Makes each command take {@code nanos}, so that a replay or a burst of commands leaves the state machine behind.
     * A value of 0 ends the delays.
     */
    public void setCommandTime(long nanos) {
        commandNanos = nanos;
    }

    long commandNanos(String group) {
        return isFaulty(group) ? commandNanos : 0;
    }

    /**
     * Simulates slow snapshots: the thread that writes snapshots will wait an extra random time of up to {@code nanos}
     * before each piece of work. A value of 0 ends the extra delays.
     */
    public void setSlowSnapshots(long nanos) {
        slowSnapshotNanos = nanos;
    }

    /**
     * Sets how slow snapshots are on this host when no fault is active. The thread that writes snapshots will wait a
     * random time of up to {@code nanos} before each piece of work.
     */
    public void setUsualSnapshotTime(long nanos) {
        usualSnapshotNanos = nanos;
    }

    /**
     * Returns a random time that the simulated thread named {@code agent} must wait before its next piece of work. The
     * wait simulates the time that disk writes, snapshots or a slow state machine take.
     */
    long delayNanos(String agent, String group) {
        long most = agent.equals("apply") && isFaulty(group)
                ? slowMachineNanos
                : agent.equals("snapshot") ? usualSnapshotNanos + slowSnapshotNanos : 0;
        return agent.equals("storage") ? diskDelayNanos() : most == 0 ? 0 : random.nextLong(most);
    }

    /**
     * Tells whether the simulated thread named {@code agent} is blocked by a hanging disk or a hanging state machine.
     */
    boolean isStuck(String agent, String group) {
        long now = events.nowNanos();
        return (now < diskHangsUntilNanos && agent.equals("storage"))
                || (((now < machineHangsUntilNanos && isFaulty(group)) || group.equals(stalledGroup))
                        && agent.equals("apply"));
    }

    private boolean isFaulty(String group) {
        return faultyGroup == null || faultyGroup.equals(group);
    }

    /** Limits {@link #setSlowMachine} and {@link #hangMachine} to one hosted group. Pass null for all groups. */
    public void setFaultyGroup(@Nullable String group) {
        faultyGroup = group;
    }

    /**
     * Makes the state machine of one hosted group hang. Pass null to end the hang; {@link #recover} does not end it.
     */
    public void stallGroup(@Nullable String group) {
        stalledGroup = group;
    }

    public boolean hasStalledGroup() {
        return stalledGroup != null;
    }

    public boolean applicationThrows() {
        return applicationThrows;
    }

    /**
     * Marks the next command that a client sends through this host as faulty. Every member's state machine will throw
     * an exception when it applies that command.
     */
    public void makeNextCommandThrow() {
        nextCommandThrows = true;
    }

    public boolean takeThrowingCommand() {
        boolean spoiled = nextCommandThrows;
        nextCommandThrows = false;
        return spoiled;
    }

    /** Makes this host's state machine throw an exception in its next {@code count} attempts to take a checkpoint. */
    public void failCheckpoints(int count) {
        failingCheckpoints = count;
    }

    public boolean takeFailedCheckpoint() {
        return failingCheckpoints-- > 0;
    }

    public void setApplicationThrows(boolean value) {
        applicationThrows = value;
    }

    /** Makes the state machine on this host hang for the next {@code nanos} nanoseconds. Pass 0 to end a hang. */
    public void hangMachine(long nanos) {
        machineHangsUntilNanos = events.nowNanos() + nanos;
    }

    /** Makes this host's disk hang for the next {@code nanos} nanoseconds. Pass 0 to end a hang. */
    public void hangDisk(long nanos) {
        diskHangsUntilNanos = events.nowNanos() + nanos;
    }

    /** Ends all faults of this host's disk, application and clock. */
    public void recover() {
        slowDiskNanos = 0;
        slowMachineNanos = 0;
        commandNanos = 0;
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

    /**
     * Sets the wall clock to the true time plus {@code aheadMillis}. Until it is set, the wall clock shows an arbitrary
     * time that differs between hosts.
     */
    public void setCalendar(long aheadMillis) {
        clock.calendarOffsetMillis = 0L;
        clock.calendarOffsetMillis =
                EPOCH.toEpochMilli() + clock.events.nowNanos() / 1_000_000 + aheadMillis - clock.timeMillis();
    }

    /** Sets the wall clock to the true time, unless it has already been set. */
    public void synchronizeCalendar() {
        if (clock.calendarOffsetMillis == null) {
            setCalendar(0);
        }
    }

    private static final class HostClock implements Clock {
        private final EventQueue events;
        private long baseNanos;
        private long sinceNanos;
        private int driftPartsPerMillion;

        /** The offset of the wall clock from the monotonic clock; null until the wall clock is set. */
        private @Nullable Long calendarOffsetMillis;

        HostClock(EventQueue events, long baseNanos) {
            this.events = events;
            this.baseNanos = baseNanos;
        }

        @Override
        public long timeMillis() {
            return Clock.super.timeMillis() + (calendarOffsetMillis == null ? 0 : calendarOffsetMillis);
        }

        @Override
        public long nanoTime() {
            long passed = events.nowNanos() - sinceNanos;
            // Compute the drift within the current, incomplete millisecond too. If only whole milliseconds drifted, a
            // clock that runs slow would jump backwards at the end of each millisecond.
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

    public void setOverloaded(boolean value) {
        overloaded = value;
    }

    boolean isOverloaded() {
        return overloaded;
    }
}
