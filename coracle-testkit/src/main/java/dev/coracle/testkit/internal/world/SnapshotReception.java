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
 * Controls how slowly a host receives snapshots, and how much disk space it has for them. A run can limit that space to
 * Coracle's documented minimum: twice the size of the state machine's state.
 *
 * <p>The limit applies only while a snapshot's first chunk is written, because a member checks its free space then. A
 * permanent limit would leave no room for the Raft log, which reserves more space than any simulated state takes.
 */
public final class SnapshotReception {
    private static final Path STATE = MemberFiles.DIRECTORY.resolve("state");

    /**
     * Extra bytes that {@link #limitRoom} allows on top of twice the state's size. They are enough for a checkpoint's
     * small metadata files, but not for another data file.
     */
    private static final int SLACK_BYTES = 400;

    /**
     * How long a member has to free disk space after all faults have ended. Only after this time is it an error if an
     * incoming snapshot does not fit.
     */
    private static final long GRACE_NANOS = 100 * Timing.ELECTION_NANOS;

    private final EventQueue events;

    /**
     * The listener to call if an incoming snapshot does not fit on the disk. Null until {@link #limitRoom} limits the
     * disk space.
     */
    private @Nullable Consumer<String> onTooSmall;

    /** The random source for the delays of a transfer; null while transfers are not delayed. */
    private @Nullable SplittableRandom delayRandom;

    private Runnable atNextBegin = () -> {};
    private @Nullable Runnable killAtNextStored;

    /**
     * A snapshot file that the host's last process had stored, but not yet recorded in its log, when it was killed.
     * Null if there is none.
     */
    private @Nullable Path unrecorded;

    private long faultsEndedNanos = Long.MAX_VALUE;

    SnapshotReception(EventQueue events) {
        this.events = events;
    }

    /**
     * For the rest of the run, limits the disk space for receiving a snapshot to twice the size of the state.
     * {@code listener} is called if that is not enough.
     */
    public void limitRoom(Consumer<String> listener) {
        onTooSmall = listener;
    }

    /** Delays the chunks of incoming snapshots at random, each by up to an election timeout. Null ends the delays. */
    public void setDelays(@Nullable SplittableRandom random) {
        delayRandom = random;
    }

    public void atNextBegin(Runnable action) {
        atNextBegin = action;
    }

    /**
     * Runs {@code kill} when the member has stored its next received snapshot, but has not yet recorded that snapshot
     * in its Raft log. Call {@link #limitRoom} first.
     */
    public void killAtNextStored(Runnable kill) {
        killAtNextStored = kill;
    }

    /**
     * Stops delaying snapshot transfers, and cancels the actions planned for the next transfer. The disk space set by
     * {@link #limitRoom} stays limited, because a member must work within it.
     */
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
     * Stores a fully received snapshot. Returns false if a fault is about to kill the process, in which case the Raft
     * node must not be told of the snapshot.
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
     * Called when a Raft node has started on this host. The host's previous process may have been killed after it
     * stored a snapshot file and before it recorded that file in its log. If so, checks that the new node has deleted
     * the file.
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

    /** Returns the extra delay before the next chunk of an incoming snapshot. */
    long delayNanos() {
        return delayRandom == null || delayRandom.nextBoolean() ? 0 : delayRandom.nextLong(Timing.ELECTION_NANOS);
    }

    /**
     * Writes the first chunk of an incoming snapshot of {@code sizeBytes} bytes. If {@link #limitRoom} was called, the
     * disk has room for only two copies of the state during this write.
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
