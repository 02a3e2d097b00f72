package dev.coracle.testkit.internal.nemesis;

import dev.coracle.Raft;
import dev.coracle.node.Disk;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.internal.application.Tables;
import dev.coracle.testkit.internal.base.MemberFiles;
import dev.coracle.testkit.internal.check.DurableLog;
import dev.coracle.testkit.internal.cluster.Cluster;
import dev.coracle.testkit.internal.cluster.Operator;
import dev.coracle.testkit.internal.world.Processes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Destroys or damages data that a member has stored, but only when the {@link Operator} says that the cluster can
 * afford it.
 */
public final class DataLossFaults {
    private static final int MAX_POLLS = 100;

    private final Cluster<?, ?> cluster;
    private final Processes processes;
    private final Operator operator;

    public DataLossFaults(Cluster<?, ?> cluster, Operator operator) {
        this.cluster = cluster;
        this.processes = cluster.processes();
        this.operator = operator;
    }

    /**
     * Replaces a member's disk by an empty one. Returns false, and does nothing, if the cluster cannot afford the loss.
     */
    public boolean lose(int host) {
        Raft<?, ?, ?> raft = cluster.member(host);
        if (raft == null || !operator.canLoseADisk()) {
            return false;
        }
        operator.onDiskLost(host, raft.id());
        processes.crash(host);
        processes.host(host).replaceDisk();
        return true;
    }

    /** Closes a member, so that its whole log is known to be durable, and then flips a bit in that log. */
    boolean rotLog(int host, SplittableRandom random) {
        if (!reserveForDamage(host)) {
            return false;
        }
        cluster.close(host);
        whenDown(host, MAX_POLLS, () -> {
            SimDisk disk = processes.host(host).disk();
            DurableLog log = logOf(disk);
            boolean closed = log.isMarkedAsClosed();
            List<String> segments = new ArrayList<>(disk.durableNames(MemberFiles.LOG));
            segments.removeIf(name -> !name.endsWith(".wal") || (!closed && name.equals(log.lastSegment())));
            boolean rotten = false;
            if (!segments.isEmpty()) {
                String name = segments.get(random.nextInt(segments.size()));
                Path path = MemberFiles.LOG.resolve(name);
                int end = name.equals(log.lastSegment()) ? log.end() : size(disk, path);
                rotten = end > 0 && disk.rot(path, random.nextInt(end), random.nextInt(8));
            }
            recordDamage(host, rotten);
        });
        return true;
    }

    /** Flips a bit in a member's newest snapshot, either while the member runs or after killing it. */
    boolean rotSnapshot(int host, SplittableRandom random) {
        if (!reserveForDamage(host)) {
            return false;
        }
        SimDisk disk = processes.host(host).disk();
        if (random.nextBoolean()) {
            processes.kill(host);
        }
        List<String> snapshots = new ArrayList<>(disk.durableNames(MemberFiles.SNAPSHOTS));
        snapshots.removeIf(name -> !name.endsWith(".snap"));
        boolean rotten = false;
        if (!snapshots.isEmpty()) {
            Path path = MemberFiles.SNAPSHOTS.resolve(snapshots.get(snapshots.size() - 1));
            int size = size(disk, path);
            rotten = size > 0 && disk.rot(path, random.nextInt(size), random.nextInt(8));
        }
        recordDamage(host, rotten);
        return true;
    }

    /**
     * Flips a bit in a file of a member's checkpoint, or removes the file. {@link #reserveForDamage} must have returned
     * true.
     */
    void damageCheckpoint(int host, boolean removes, SplittableRandom random) {
        SimDisk disk = processes.host(host).disk();
        Path path = anyCheckpointFile(disk, random);
        int size = size(disk, path);
        boolean found = size > 0 && cluster.member(host) != null && exists(disk.process(), path);
        if (found && removes) {
            disk.remove(path);
        }
        recordDamage(host, found && (removes || disk.rot(path, random.nextInt(size), random.nextInt(8))));
    }

    /**
     * Makes all reads of one file of a checkpoint fail. If later checkpoints share that file through hard links, reads
     * of those fail too.
     */
    void failCheckpointReads(int host, SplittableRandom random) {
        SimDisk disk = processes.host(host).disk();
        Path file = anyCheckpointFile(disk, random);
        disk.setFault((operation, path) -> {
            boolean same = path.equals(file)
                    || (path.startsWith(MemberFiles.CHECKPOINTS)
                            && path.endsWith(Tables.TABLES + "/" + file.getFileName()));
            if (same && operation == SimDisk.Operation.READ) {
                throw new IOException("Input/output error");
            }
        });
    }

    private static Path anyCheckpointFile(SimDisk disk, SplittableRandom random) {
        Path path = MemberFiles.CHECKPOINTS;
        for (List<String> names = disk.durableNames(path); !names.isEmpty(); names = disk.durableNames(path)) {
            // Prefer names that sort later, because they lead to the newest checkpoint and its data files.
            path = path.resolve(names.get(Math.max(random.nextInt(names.size()), random.nextInt(names.size()))));
        }
        return path;
    }

    /** Cuts a host's power, and flips a bit in the unused space after the end of its log. */
    void rotTail(int host, SplittableRandom random) {
        SimDisk disk = processes.host(host).disk();
        processes.crash(host);
        DurableLog log = logOf(disk);
        if (!log.lastSegment().isEmpty()) {
            disk.rot(MemberFiles.LOG.resolve(log.lastSegment()), log.end() + random.nextInt(600), random.nextInt(8));
        }
    }

    /**
     * Returns whether the cluster can survive the loss of all data on a host. If so, records that the host's disk is
     * about to be damaged, so that no other fault destroys a second disk.
     */
    boolean reserveForDamage(int host) {
        Raft<?, ?, ?> raft = cluster.member(host);
        if (raft == null || !operator.canLoseADisk()) {
            return false;
        }
        operator.setDamagedId(host, raft.id());
        return true;
    }

    private void recordDamage(int host, boolean rotten) {
        if (rotten) {
            processes.note("the disk of host " + host + " is damaged");
            cluster.setDamaged(host, true);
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

    private static DurableLog logOf(SimDisk disk) {
        DurableLog log = new DurableLog(disk, MemberFiles.LOG, (index, term, previous, hash) -> {});
        log.refresh();
        return log;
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
