package dev.coracle.testkit;

import dev.coracle.Raft;
import dev.coracle.StateMachine;
import dev.coracle.raft.Message;
import dev.coracle.sim.SimDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** The {@link TableMachine}s of a cluster: which hosts run one, what they have done, and what holds between them. */
final class DiskMachines {
    static final Path CHECKPOINTS = SimulatedCluster.DIRECTORY.resolve("checkpoints");

    /** How a member begins to say that a file is missing or damaged. */
    static final String DAMAGE = "the checkpoint's file /";

    private final SimulatedCluster<?, ?> cluster;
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

    DiskMachines(SimulatedCluster<?, ?> cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        this.comesFromHeap = random.nextInt(4) == 0;
        this.hasDigests = random.nextInt(4) > 0;
        this.mistake = TableMachine.Mistake.values()[random.nextInt(TableMachine.Mistake.values().length)];
        this.startsOnHeap = comesFromHeap;
    }

    /** Tells whether the first members are on the heap, so that all machines implement snapshots. */
    boolean comesFromHeap() {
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
    void stopCompactions() {
        compacts = false;
    }

    /** Sets where the members that start from now on keep their state. */
    void setStartsOnHeap(boolean value) {
        startsOnHeap = value;
    }

    boolean runsOnHeap(int host) {
        return cluster.isUp(host) && !machines.containsKey(cluster.host(host));
    }

    SeedReport.Checkpoints counts() {
        return new SeedReport.Checkpoints(taken, sent, installed, startedFrom);
    }

    /** Returns the machine that gets the commands in a new process. */
    <C, R extends @Nullable Object> StateMachine<C, R> observe(SimProcess process, Agreement<C, R>.Watched machine) {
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
    void onQuery(Host host) {
        TableMachine<?, ?> machine = machines.get(host);
        if (machine != null) {
            machine.requireOpen("a query");
        }
    }

    /** A member has started, or has received a snapshot. */
    void requireNoCheckpointOnHeap(int host) {
        if (runsOnHeap(host) && holdsCheckpoint(host)) {
            violated(Invariant.NO_CHECKPOINT_ON_HEAP, "host " + host + " has a checkpoint and a machine on the heap");
        }
    }

    void onArrived(Message.InstallSnapshot snapshot) {
        int host = cluster.hostOf(snapshot.to());
        if (host >= 0 && holdsCheckpoint(host)) {
            sent++;
            requireNoCheckpointOnHeap(host);
        }
    }

    /** A member has stopped by itself or was closed, or its start has failed. */
    void onStopped(Host host) {
        TableMachine<?, ?> machine = machines.get(host);
        if (machine != null) {
            machine.requireClosed("is left by its member");
        }
    }

    void violated(Invariant invariant, String text) {
        cluster.violated(invariant, text);
    }

    /**
     * When all faults have ended, restarts the members that are still on the heap, and those whose files may have rotted
     * unnoticed. Then the leader must take checkpoints, and nobody may keep a second one.
     */
    void settle(Stage stage) {
        // An abandoned backup holds its checkpoint for a minute.
        long untilNanos = cluster.time().plus(Simulation.CALM).plusMinutes(1).toNanos();
        startsOnHeap = false;
        for (int host = 0; host < cluster.hosts(); host++) {
            if (runsOnHeap(host) || !stage.operator().hasSoundDisk(host)) {
                cluster.kill(host);
            }
        }
        stage.recover(untilNanos);
        while (!holdsCheckpoint(cluster.leader())) {
            Stage.require(Invariant.RECOVERY, cluster.time().toNanos() < untilNanos, "the leader takes no checkpoint");
            cluster.onMember(cluster.leader(), "Raft.snapshot/0", Raft::snapshot);
            cluster.run(Stage.STEP);
            stage.recover(untilNanos);
        }
        for (int host = 0; host < cluster.hosts(); host++) {
            while (stage.operator().isMember(host) && list(host, CHECKPOINTS).size() > 1) {
                boolean secondSnapshot = list(host, SimulatedCluster.SNAPSHOTS).stream()
                                .filter(DiskMachines::isSnapshot)
                                .count()
                        > 1;
                Stage.require(
                        secondSnapshot ? Invariant.ROOM_SUFFICES : Invariant.ONE_CHECKPOINT_KEPT,
                        cluster.time().toNanos() < untilNanos,
                        "host " + host + " keeps " + list(host, CHECKPOINTS));
                cluster.run(Stage.STEP);
            }
        }
        stage.recover(untilNanos);
    }

    private static boolean isSnapshot(String name) {
        return name.endsWith(".snap");
    }

    private List<String> list(int host, Path directory) {
        var disk = cluster.process(host).world().disk();
        try {
            return disk.exists(directory) ? disk.list(directory) : List.of();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Tells whether the newest snapshot of a host lists files. */
    private boolean holdsCheckpoint(int host) {
        SimDisk disk = cluster.host(host).disk();
        return disk.durableNames(SimulatedCluster.SNAPSHOTS).stream()
                .filter(DiskMachines::isSnapshot)
                .reduce((older, newer) -> newer)
                .map(name -> disk.durableBytes(SimulatedCluster.SNAPSHOTS.resolve(name), 0, Integer.MAX_VALUE))
                .filter(bytes -> new String(bytes, StandardCharsets.ISO_8859_1).contains(Tables.MANIFEST))
                .isPresent();
    }
}
