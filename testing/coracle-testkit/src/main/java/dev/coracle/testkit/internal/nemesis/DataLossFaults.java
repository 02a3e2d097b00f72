package dev.coracle.testkit.internal.nemesis;

import dev.coracle.node.Disk;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.internal.application.SimulatedLsmStorage;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.check.WalReader;
import dev.coracle.testkit.internal.cluster.RaftGroupTracker;
import dev.coracle.testkit.internal.cluster.SimulatedDeployment;
import dev.coracle.testkit.internal.cluster.SimulatedOperator;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Injects the faults that destroy or damage a member's stored data. Before a fault that can lose committed entries,
 * this class asks the simulated {@link SimulatedOperator} whether the cluster can survive losing one member's data.
 */
public final class DataLossFaults {
    private static final int MAX_POLLS = 100;

    private final SimulatedDeployment<?, ?> cluster;
    private final SimulationEnvironment processes;
    private final SimulatedOperator operator;

    public DataLossFaults(SimulatedDeployment<?, ?> cluster, SimulatedOperator operator) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.operator = operator;
    }

    /**
     * Crashes a member's host and replaces its disk by an empty one. Returns false, and does nothing, if the member is
     * not running or if the cluster might not survive losing that member's data.
     */
    public boolean lose(int host) {
        long id = cluster.runningId(host);
        if (id == 0 || !operator.canLoseADisk()) {
            return false;
        }
        operator.onDiskLost(host, id);
        processes.crash(host);
        processes.host(host).replaceDisk();
        return true;
    }

    /**
     * Corrupts a member's Raft log by flipping one bit. The member is first shut down cleanly, so that its whole log is
     * known to be durable.
     */
    boolean rotLog(int host, SplittableRandom random) {
        if (!reserveForDamage(host)) {
            return false;
        }
        cluster.close(host);
        whenDown(host, MAX_POLLS, () -> {
            SimDisk disk = processes.host(host).disk();
            WalReader log = WalReader.atEnd(disk, cluster.logDirectory());
            boolean closed = log.isMarkedAsClosed();
            List<String> segments = new ArrayList<>(disk.durableNames(cluster.logDirectory()));
            segments.removeIf(name -> !name.endsWith(".wal") || (!closed && name.equals(log.lastSegment())));
            boolean rotten = false;
            if (!segments.isEmpty()) {
                String name = segments.get(random.nextInt(segments.size()));
                Path path = cluster.logDirectory().resolve(name);
                int end = name.equals(log.lastSegment()) ? log.end() : size(disk, path);
                rotten = end > 0 && disk.rot(path, random.nextInt(end), random.nextInt(8));
            }
            recordDamage(cluster, host, rotten);
        });
        return true;
    }

    /** Flips a bit in a member's newest snapshot file. In half of the cases, the member is killed first. */
    boolean rotSnapshot(RaftGroupTracker<?, ?> group, int host, SplittableRandom random) {
        if (!reserveForDamage(host)) {
            return false;
        }
        SimDisk disk = processes.host(host).disk();
        if (random.nextBoolean()) {
            processes.kill(host);
        }
        // A host's root group is a special case: if the host is stopped, damage a snapshot of the log that all its
        // groups share. Such a snapshot is called a "summary".
        boolean summary = !cluster.hostedGroups().isEmpty() && group.equals(cluster) && !processes.isUp(host);
        Path directory = summary ? MemberFilePaths.SUMMARIES : MemberFilePaths.snapshots(group.directory(host));
        List<String> snapshots = new ArrayList<>(disk.durableNames(directory));
        snapshots.removeIf(name -> !name.endsWith(".snap"));
        boolean rotten = false;
        if (!snapshots.isEmpty()) {
            Path path = directory.resolve(snapshots.get(snapshots.size() - 1));
            int size = size(disk, path);
            rotten = size > 0 && disk.rot(path, random.nextInt(size), random.nextInt(8));
        }
        recordDamage(group, host, rotten);
        return true;
    }

    /**
     * Damages one file of a member's checkpoint: deletes the file if {@code removes} is true, and otherwise flips a bit
     * in it. Call this only after {@link #reserveForDamage} has returned true for the host.
     */
    void damageCheckpoint(RaftGroupTracker<?, ?> group, int host, boolean removes, SplittableRandom random) {
        SimDisk disk = processes.host(host).disk();
        Path path = anyCheckpointFile(disk, MemberFilePaths.checkpoints(group.directory(host)), random);
        damageFile(group, host, path, removes, random);
    }

    /**
     * Damages one of the {@code .entries} files in which a replica on a multi-group host stores its committed log
     * entries.
     */
    boolean damageEntries(RaftGroupTracker<?, ?> group, int host, SplittableRandom random) {
        Path directory = group.directory(host);
        List<String> names = new ArrayList<>(processes.host(host).disk().durableNames(directory));
        names.removeIf(name -> !name.endsWith(".entries"));
        if (names.isEmpty() || !reserveForDamage(host)) {
            return false;
        }
        damageFile(
                group, host, directory.resolve(names.get(random.nextInt(names.size()))), random.nextBoolean(), random);
        return true;
    }

    private void damageFile(
            RaftGroupTracker<?, ?> group, int host, Path path, boolean removes, SplittableRandom random) {
        SimDisk disk = processes.host(host).disk();
        int size = size(disk, path);
        boolean found = size > 0 && group.runningId(host) != 0 && exists(disk.process(), path);
        if (found && removes) {
            disk.remove(path);
        }
        recordDamage(group, host, found && (removes || disk.rot(path, random.nextInt(size), random.nextInt(8))));
    }

    /**
     * Picks one file of a member's checkpoint, and makes every read of that file fail. Later checkpoints may contain
     * hard links to the same file. Reads through those links fail too.
     */
    void failCheckpointReads(RaftGroupTracker<?, ?> group, int host, SplittableRandom random) {
        SimDisk disk = processes.host(host).disk();
        Path checkpoints = MemberFilePaths.checkpoints(group.directory(host));
        Path file = anyCheckpointFile(disk, checkpoints, random);
        disk.setFault((operation, path) -> {
            boolean same = path.equals(file)
                    || (path.startsWith(checkpoints)
                            && path.endsWith(SimulatedLsmStorage.TABLES + "/" + file.getFileName()));
            if (same && operation == SimDisk.Operation.READ) {
                throw new IOException("Input/output error");
            }
        });
    }

    private static Path anyCheckpointFile(SimDisk disk, Path checkpoints, SplittableRandom random) {
        Path path = checkpoints;
        for (List<String> names = disk.durableNames(path); !names.isEmpty(); names = disk.durableNames(path)) {
            // Descend into a random entry of this directory. Taking the larger of two random indexes favors names that
            // sort last, which are those of the newest checkpoint and of its data files.
            path = path.resolve(names.get(Math.max(random.nextInt(names.size()), random.nextInt(names.size()))));
        }
        return path;
    }

    /**
     * Cuts a host's power. Then flips a bit in the member's last log file, in the unused space after the last record.
     */
    void rotTail(int host, SplittableRandom random) {
        SimDisk disk = processes.host(host).disk();
        processes.crash(host);
        WalReader log = WalReader.atEnd(disk, cluster.logDirectory());
        if (!log.lastSegment().isEmpty()) {
            disk.rot(
                    cluster.logDirectory().resolve(log.lastSegment()),
                    log.end() + random.nextInt(600),
                    random.nextInt(8));
        }
    }

    /**
     * Reserves a host's disk for a fault that damages it. Returns true if a member runs on the host and the cluster can
     * survive losing all of that member's data. The disk then counts as damaged, so that no other fault destroys a
     * second disk at the same time.
     */
    boolean reserveForDamage(int host) {
        long id = cluster.runningId(host);
        if (id == 0 || !operator.canLoseADisk()) {
            return false;
        }
        operator.setDamagedId(host, id);
        return true;
    }

    private void recordDamage(RaftGroupTracker<?, ?> group, int host, boolean rotten) {
        if (rotten) {
            processes.note("the disk of host " + host + " is damaged");
            group.setDamaged(host, true);
        } else {
            operator.setDamagedId(host, 0);
        }
    }

    private void whenDown(int host, int pollsLeft, Runnable action) {
        if (!processes.isUp(host)) {
            action.run();
        } else if (pollsLeft == 0) {
            operator.setDamagedId(host, 0);
        } else {
            processes.after(Duration.ofMillis(1), () -> whenDown(host, pollsLeft - 1, action));
        }
    }

    private static boolean exists(Disk disk, Path path) {
        try {
            return disk.exists(path);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static int size(SimDisk disk, Path path) {
        byte @Nullable [] bytes = disk.durableBytes(path, 0, Integer.MAX_VALUE);
        return bytes == null ? 0 : bytes.length;
    }
}
