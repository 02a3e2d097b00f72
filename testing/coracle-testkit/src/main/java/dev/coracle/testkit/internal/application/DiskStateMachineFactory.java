package dev.coracle.testkit.internal.application;

import dev.coracle.StateMachine;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.check.StateMachineChecker;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Creates the on-disk state machines of one cluster, counts their checkpoints, and checks that the members use these
 * state machines correctly. This class also tracks which hosts still run an in-memory state machine.
 *
 * <p>A quarter of the seeds migrate from the heap to disk in a rolling upgrade. Two thirds of the seeds have a mistake
 * in {@code checkpoint} or {@code neverChanges}, which must be harmless.
 */
public final class DiskStateMachineFactory {
    /**
     * The text that identifies a member's error message about a missing or damaged checkpoint file. The message begins
     * with this text.
     */
    public static final String DAMAGE = "the checkpoint's file /";

    private final SimulationEnvironment processes;
    private final SplittableRandom random;
    private final IntFunction<Path> directories;
    private final boolean comesFromHeap;
    private final boolean hasDigests;
    private final SimulatedDiskStateMachine.Mistake mistake;

    /**
     * Maps each host to the on-disk state machine of the process that was last started there. A host is absent from the
     * map if that process used an in-memory state machine.
     */
    private final Map<SimulatedMachine, SimulatedDiskStateMachine<?, ?>> machines = new HashMap<>();

    private boolean startsOnHeap;
    private boolean compacts = true;
    private long taken;
    private long sent;
    private long installed;
    private long startedFrom;

    /** Creates a factory for the state machines of a cluster of standalone members. */
    public DiskStateMachineFactory(SimulationEnvironment processes, SplittableRandom random) {
        this(processes, random, random.nextInt(4) == 0, host -> MemberFilePaths.DIRECTORY);
    }

    /**
     * Creates a factory for the state machines of a hosted group. Such a group uses on-disk state machines from the
     * start.
     */
    public DiskStateMachineFactory(
            SimulationEnvironment processes, SplittableRandom random, IntFunction<Path> directories) {
        this(processes, random, false, directories);
    }

    private DiskStateMachineFactory(
            SimulationEnvironment processes,
            SplittableRandom random,
            boolean comesFromHeap,
            IntFunction<Path> directories) {
        this.directories = directories;
        this.processes = processes;
        this.random = random;
        this.comesFromHeap = comesFromHeap;
        this.hasDigests = random.nextInt(4) > 0;
        this.mistake = SimulatedDiskStateMachine.Mistake.values()[
                random.nextInt(SimulatedDiskStateMachine.Mistake.values().length)];
        this.startsOnHeap = comesFromHeap;
    }

    /**
     * Tells whether the cluster starts with in-memory state machines and is upgraded to on-disk ones later. If so, the
     * on-disk ones must also support the snapshot format of the in-memory ones.
     */
    public boolean comesFromHeap() {
        return comesFromHeap;
    }

    boolean hasDigests() {
        return hasDigests;
    }

    SimulatedDiskStateMachine.Mistake mistake() {
        return mistake;
    }

    boolean compacts() {
        return compacts;
    }

    /**
     * Stops all on-disk state machines from compacting their data files. A compaction could otherwise replace a file
     * that a fault has damaged on purpose.
     */
    public void stopCompactions() {
        compacts = false;
    }

    /** Chooses the kind of state machine for members that start from now on: in-memory if true, on-disk if false. */
    public void setStartsOnHeap(boolean value) {
        startsOnHeap = value;
    }

    public boolean runsOnHeap(int host) {
        return processes.isUp(host) && !machines.containsKey(processes.host(host));
    }

    public SeedReport.Checkpoints counts() {
        return new SeedReport.Checkpoints(taken, sent, installed, startedFrom);
    }

    /**
     * Returns the state machine that a starting process should use. If new members are currently set to keep their
     * state in memory, returns {@code machine} itself. Otherwise returns a wrapper that stores the state of
     * {@code machine} on disk.
     */
    public <C, R extends @Nullable Object> StateMachine<C, R> observe(
            SimProcess process, StateMachineChecker<C, R>.CheckedMachine machine) {
        SimulatedMachine host = process.host();
        if (startsOnHeap) {
            machines.remove(host);
            return machine;
        }
        SimulatedDiskStateMachine<C, R> onDisk = new SimulatedDiskStateMachine<>(
                machine, this, host, process.world().disk(), random.split());
        machines.put(host, onDisk);
        process.atEnd(() -> machines.remove(host));
        return onDisk;
    }

    void onTaken() {
        taken++;
    }

    void onLoaded(boolean atInstall) {
        if (atInstall) {
            installed++;
        } else {
            startedFrom++;
        }
    }

    /**
     * Checks that the on-disk state machine of {@code host} is open while a query runs. {@link SimulatedDiskStateMachine} makes this
     * check for other calls, but never sees queries: they go directly to the in-memory state machine that it wraps.
     */
    public void onQuery(SimulatedMachine host) {
        SimulatedDiskStateMachine<?, ?> machine = machines.get(host);
        if (machine != null) {
            machine.requireOpen("a query");
        }
    }

    /**
     * Reports a violation if the member on {@code host} has an in-memory state machine but its newest snapshot is a
     * checkpoint. Only on-disk state machines can load checkpoints. Called when a member has started or has received a
     * snapshot.
     */
    public void requireNoCheckpointOnHeap(int host) {
        if (runsOnHeap(host) && holdsCheckpoint(host)) {
            violated(Invariant.NO_CHECKPOINT_ON_HEAP, "host " + host + " has a checkpoint and a machine on the heap");
        }
    }

    public void onSnapshotArrived(int host) {
        if (holdsCheckpoint(host)) {
            sent++;
            requireNoCheckpointOnHeap(host);
        }
    }

    /**
     * Checks that the member on {@code host} has closed its on-disk state machine. Called after the member has stopped,
     * has been closed or has failed to start.
     */
    public void onStopped(SimulatedMachine host) {
        SimulatedDiskStateMachine<?, ?> machine = machines.get(host);
        if (machine != null) {
            machine.requireClosed("is left by its member");
        }
    }

    void violated(Invariant invariant, String text) {
        processes.violated(invariant, text);
    }

    public static boolean isSnapshot(String name) {
        return name.endsWith(".snap");
    }

    /**
     * Tells whether the newest snapshot on {@code host} is a checkpoint, which is the kind of snapshot that an on-disk
     * state machine takes. The snapshot file of a checkpoint lists the state machine's data files.
     */
    public boolean holdsCheckpoint(int host) {
        SimDisk disk = processes.host(host).disk();
        Path snapshots = MemberFilePaths.snapshots(directories.apply(host));
        return disk.durableNames(snapshots).stream()
                .filter(DiskStateMachineFactory::isSnapshot)
                .reduce((older, newer) -> newer)
                .map(name -> disk.durableBytes(snapshots.resolve(name), 0, Integer.MAX_VALUE))
                .filter(bytes -> new String(bytes, StandardCharsets.ISO_8859_1).contains(SimulatedLsmStorage.MANIFEST))
                .isPresent();
    }
}
