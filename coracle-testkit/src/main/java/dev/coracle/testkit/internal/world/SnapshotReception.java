package dev.coracle.testkit.internal.world;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.EntryId;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.internal.base.EventQueue;
import dev.coracle.testkit.internal.base.MemberFiles;
import dev.coracle.testkit.internal.base.Timing;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Controls how a host receives snapshots: how slowly, and with how much free disk space. Limited space means two copies
 * of the state, which is what the guide asks for. The limit applies only while the first chunk of a snapshot is
 * written, which is when a member checks its space. A permanent limit is not possible, because a simulated log reserves
 * more space than any simulated state takes.
 */
public final class SnapshotReception {
    private static final Path STATE = MemberFiles.DIRECTORY.resolve("state");

    /**
     * Extra space for the small files that a checkpoint does not share with the state machine. It is less than one
     * table.
     */
    private static final int SLACK_BYTES = 400;

    /** How long after the end of all faults a member may still lack the space to receive a snapshot. */
    private static final long GRACE_NANOS = 100 * Timing.ELECTION_NANOS;

    private final EventQueue events;

    /** Is told when the limited disk space turns out to be too small; null while the space is not limited. */
    private @Nullable Consumer<String> onTooSmall;

    /** The random source for the delays of a transfer; null while transfers are not delayed. */
    private @Nullable SplittableRandom delayRandom;

    private Runnable atNextBegin = () -> {};
    private @Nullable Runnable killAtNextStored;

    /**
     * The snapshot file that the last process stored just before it was killed, and did not record in its log; or null.
     */
    private @Nullable Path unrecorded;

    private long faultsEndedNanos = Long.MAX_VALUE;

    SnapshotReception(EventQueue events) {
        this.events = events;
    }

    /**
     * Limits the disk space for receiving snapshots for the rest of the run. {@code listener} is told if it is too
     * small.
     */
    public void limitRoom(Consumer<String> listener) {
        onTooSmall = listener;
    }

    /** Delays each step of a transfer by up to an election timeout. Null ends the delays. */
    public void setDelays(@Nullable SplittableRandom random) {
        delayRandom = random;
    }

    public void atNextBegin(Runnable action) {
        atNextBegin = action;
    }

    /**
     * Runs {@code kill} after the next snapshot is stored and before the log records it. {@link #limitRoom} must have
     * been called.
     */
    public void killAtNextStored(Runnable kill) {
        killAtNextStored = kill;
    }

    /** Ends the delays and cancels the planned actions. The limit on disk space stays, because it is not a fault. */
    public void recover() {
        delayRandom = null;
        killAtNextStored = null;
        atNextBegin = () -> {};
    }

    /** Records the time at which the run's faults have ended. */
    void onFaultsEnded() {
        faultsEndedNanos = events.nowNanos();
    }

    void onBegin() {
        events.after(0, atNextBegin);
        atNextBegin = () -> {};
    }

    /**
     * Commits a received snapshot. Returns false if the process is to be killed before its node learns of the snapshot.
     */
    boolean commit(SimDisk disk, SnapshotStore.Sink sink, EntryId id) throws IOException, StorageException {
        String name = String.format(Locale.ROOT, "%016x-%016x.snap", id.term(), id.index());
        Runnable kill = killAtNextStored;
        boolean isNewest =
                disk.durableNames(MemberFiles.SNAPSHOTS).stream().allMatch(other -> other.compareTo(name) < 0);
        sink.commit();
        if (kill == null || !isNewest) {
            return true;
        }
        killAtNextStored = null;
        events.after(0, () -> {
            unrecorded = MemberFiles.SNAPSHOTS.resolve(name);
            kill.run();
        });
        return false;
    }

    /**
     * Checks that a node which has just started has deleted a snapshot that was stored but never recorded in its log.
     */
    void onNodeStarted(SimDisk disk) {
        Path file = unrecorded;
        unrecorded = null;
        try {
            if (file != null && onTooSmall != null && disk.copy().process().exists(file)) {
                onTooSmall.accept("it starts with " + file + ", which its log does not record");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the extra delay of the next step of a transfer. */
    long delayNanos() {
        return delayRandom == null || delayRandom.nextBoolean() ? 0 : delayRandom.nextLong(Timing.ELECTION_NANOS);
    }

    /**
     * Writes the first chunk of a snapshot whose total size is {@code sizeBytes}, with the limit on disk space in
     * force.
     */
    void writeFirst(SimDisk disk, OutputStream sink, byte[] piece, long sizeBytes) throws IOException {
        if (onTooSmall == null) {
            sink.write(piece);
            return;
        }
        // Measure a copy of the disk, because operations on the disk itself would trigger its faults.
        Disk copy = disk.copy().process();
        Set<ByteBuffer> files = new HashSet<>();
        long stateBytes = addFiles(copy, STATE, files);
        long checkpointBytes = addFiles(copy, MemberFiles.CHECKPOINTS, files);
        long room = Math.max(0, 2 * Math.max(stateBytes, sizeBytes) + SLACK_BYTES - stateBytes - checkpointBytes);
        long usable = copy.usableSpace(MemberFiles.DIRECTORY);
        long capacity = disk.usedBytes() + usable;
        disk.setCapacity(disk.usedBytes() + Math.min(room, usable));
        try {
            sink.write(piece);
        } catch (IOException e) {
            if (room < sizeBytes && events.nowNanos() - GRACE_NANOS > faultsEndedNanos) {
                onTooSmall.accept("it keeps " + copy.list(MemberFiles.CHECKPOINTS) + ", and " + e.getMessage());
            }
            throw e;
        } finally {
            disk.setCapacity(capacity);
        }
    }

    /**
     * Adds the contents of all files below a path to the set, and returns the total size of the new ones. Equal files
     * count once, as if they were hard links.
     */
    private static long addFiles(Disk disk, Path path, Set<ByteBuffer> files) throws IOException {
        if (!disk.exists(path)) {
            return 0;
        }
        if (disk.attributes(path).kind() == Disk.Attributes.Kind.DIRECTORY) {
            long bytes = 0;
            for (String name : disk.list(path)) {
                bytes += addFiles(disk, path.resolve(name), files);
            }
            return bytes;
        }
        try (DiskFile file = disk.open(path, Disk.Mode.READ)) {
            ByteBuffer content = ByteBuffer.allocate((int) file.size());
            file.read(content, 0);
            return files.add(content.flip()) ? content.limit() : 0;
        }
    }
}
