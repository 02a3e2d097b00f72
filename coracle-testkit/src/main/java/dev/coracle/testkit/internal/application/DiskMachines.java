package dev.coracle.testkit.internal.application;

import dev.coracle.StateMachine;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.SeedReport;
import dev.coracle.testkit.internal.base.MemberFiles;
import dev.coracle.testkit.internal.check.StateMachineChecker;
import dev.coracle.testkit.internal.world.Host;
import dev.coracle.testkit.internal.world.Processes;
import dev.coracle.testkit.internal.world.SimProcess;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Creates the on-disk state machines of one cluster, counts their checkpoints, and checks how the members use them. It
 * also tracks which hosts still run an in-memory state machine.
 */
public final class DiskMachines {
    /** The beginning of the message with which a member reports a missing or damaged file of a checkpoint. */
    public static final String DAMAGE = "the checkpoint's file /";

    private final Processes processes;
    private final SplittableRandom random;
    private final boolean comesFromHeap;
    private final boolean hasDigests;
    private final TableMachine.Mistake mistake;

    /**
     * The on-disk state machine of each host's latest process. A host has no entry if that process kept its state in
     * memory.
     */
    private final Map<Host, TableMachine<?, ?>> machines = new HashMap<>();

    private boolean startsOnHeap;
    private boolean compacts = true;
    private long taken;
    private long sent;
    private long installed;
    private long startedFrom;

    public DiskMachines(Processes processes, SplittableRandom random) {
        this.processes = processes;
        this.random = random;
        this.comesFromHeap = random.nextInt(4) == 0;
        this.hasDigests = random.nextInt(4) > 0;
        this.mistake = TableMachine.Mistake.values()[random.nextInt(TableMachine.Mistake.values().length)];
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

    TableMachine.Mistake mistake() {
        return mistake;
    }

    boolean compacts() {
        return compacts;
    }

    /** Stops the simulated storage engines from compacting their table files, so that a damaged file stays in use. */
    public void stopCompactions() {
        compacts = false;
    }

    /** Sets whether members that start from now on keep their state on the heap or on disk. */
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
     * Returns the state machine for a new process: {@code machine} itself if members currently keep their state in
     * memory, and otherwise a wrapper that stores it on disk.
     */
    public <C, R extends @Nullable Object> StateMachine<C, R> observe(
            SimProcess process, StateMachineChecker<C, R>.CheckedMachine machine) {
        Host host = process.host();
        if (startsOnHeap) {
            machines.remove(host);
            return machine;
        }
        TableMachine<C, R> onDisk =
                new TableMachine<>(machine, this, host, process.world().disk(), random.split());
        machines.put(host, onDisk);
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
     * Checks that a host's on-disk state machine is open during a query. Queries bypass the {@link TableMachine}
     * wrapper, so the wrapper cannot check this itself.
     */
    public void onQuery(Host host) {
        TableMachine<?, ?> machine = machines.get(host);
        if (machine != null) {
            machine.requireOpen("a query");
        }
    }

    /**
     * Checks that a member with an in-memory state machine has no checkpoint, which only an on-disk one could load.
     * Called when a member has started or has received a snapshot.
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
     * Checks that a host's on-disk state machine was closed. Called when its member has stopped, was closed or has
     * failed to start.
     */
    public void onStopped(Host host) {
        TableMachine<?, ?> machine = machines.get(host);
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

    /** Tells whether the newest snapshot on a host is a checkpoint: a list of the files of an on-disk state machine. */
    public boolean holdsCheckpoint(int host) {
        SimDisk disk = processes.host(host).disk();
        return disk.durableNames(MemberFiles.SNAPSHOTS).stream()
                .filter(DiskMachines::isSnapshot)
                .reduce((older, newer) -> newer)
                .map(name -> disk.durableBytes(MemberFiles.SNAPSHOTS.resolve(name), 0, Integer.MAX_VALUE))
                .filter(bytes -> new String(bytes, StandardCharsets.ISO_8859_1).contains(Tables.MANIFEST))
                .isPresent();
    }
}
