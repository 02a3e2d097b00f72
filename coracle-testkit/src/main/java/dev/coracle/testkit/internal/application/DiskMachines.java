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

/** The {@link TableMachine}s of a processes: which hosts run one, what they have done, and what holds between them. */
public final class DiskMachines {
    /** How a member begins to say that a file is missing or damaged. */
    public static final String DAMAGE = "the checkpoint's file /";

    private final Processes processes;
    private final SplittableRandom random;
    private final boolean comesFromHeap;
    private final boolean hasDigests;
    private final TableMachine.Mistake mistake;

    /** The machine of each host's last run, unless that was on the heap. */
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

    /** Tells whether the first members are on the heap, so that all machines implement snapshots. */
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

    /** Keeps all tables from now on, so that a damaged one stays in use. */
    public void stopCompactions() {
        compacts = false;
    }

    /** Sets where the members that start from now on keep their state. */
    public void setStartsOnHeap(boolean value) {
        startsOnHeap = value;
    }

    public boolean runsOnHeap(int host) {
        return processes.isUp(host) && !machines.containsKey(processes.host(host));
    }

    public SeedReport.Checkpoints counts() {
        return new SeedReport.Checkpoints(taken, sent, installed, startedFrom);
    }

    /** Returns the machine that gets the commands in a new process. */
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

    /** Queries bypass the {@link TableMachine}. */
    public void onQuery(Host host) {
        TableMachine<?, ?> machine = machines.get(host);
        if (machine != null) {
            machine.requireOpen("a query");
        }
    }

    /** A member has started, or has received a snapshot. */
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

    /** A member has stopped by itself or was closed, or its start has failed. */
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

    /** Tells whether the newest snapshot of a host lists files. */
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
