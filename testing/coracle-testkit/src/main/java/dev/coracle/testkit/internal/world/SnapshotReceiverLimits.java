package dev.coracle.testkit.internal.world;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.EntryId;
import dev.coracle.sim.SimDisk;
import dev.coracle.testkit.internal.base.EventQueue;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.base.SimulationTimeouts;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Simulates slow transfers and scarce disk space for a host that receives snapshots from the leader. A run can limit
 * the host's disk space to the minimum that Coracle documents: twice the size of the state machine's data.
 *
 * <p>The limit applies only while a snapshot's first chunk is written, because that is when a member checks its free
 * space. A permanent limit would leave no room for the Raft log, whose files are larger than the data of any simulated
 * state machine.
 */
public final class SnapshotReceiverLimits {
    /**
     * The bytes added to a host's disk space limit for small metadata files. The amount is too small to fit an extra
     * data file.
     */
    private static final int SLACK_BYTES = 400;

    /**
     * How long a member has to free disk space after all faults have ended. After this time, the test fails if an
     * incoming snapshot does not fit on the disk.
     */
    private static final long GRACE_NANOS = 100 * SimulationTimeouts.ELECTION_NANOS;

    private final EventQueue events;

    /** The ID of the group whose incoming snapshots are affected by {@code limitRoom} and {@code killAtNextStored}. */
    private long group;

    private Supplier<Path> directory = () -> MemberFilePaths.DIRECTORY;

    /**
     * The listener to call if an incoming snapshot does not fit on the disk. Null until {@link #limitRoom} limits the
     * disk space.
     */
    private @Nullable Consumer<String> onTooSmall;

    /** Chooses the delay of each incoming snapshot chunk; null while chunks are not delayed. */
    private @Nullable SplittableRandom delayRandom;

    private Runnable atNextBegin = () -> {};
    private @Nullable Runnable killAtNextStored;

    /**
     * The path of a received snapshot whose installation was interrupted: the host's previous process was killed after
     * storing the file, but before recording the snapshot in its Raft log. Null if there is no such file.
     */
    private @Nullable Path unrecorded;

    /** The ID of the group whose snapshot installation was interrupted, leaving the file {@code unrecorded} behind. */
    private long unrecordedGroup;

    private long faultsEndedNanos = Long.MAX_VALUE;

    SnapshotReceiverLimits(EventQueue events) {
        this.events = events;
    }

    /**
     * Selects the hosted group that {@link #limitRoom} and {@link #killAtNextStored} apply to, and the directory of its
     * replica.
     */
    public void aimAt(long groupId, Supplier<Path> replicaDirectory) {
        group = groupId;
        directory = replicaDirectory;
    }

    /**
     * For the rest of the run, limits the host's disk space to twice the size of the state machine's data whenever a
     * snapshot begins to arrive. {@code listener} is called with an error message if the member keeps so many old files
     * that the snapshot does not fit.
     */
    public void limitRoom(Consumer<String> listener) {
        onTooSmall = listener;
    }

    /**
     * Delays the chunks of incoming snapshots at random, each by up to an election timeout. Pass null to stop delaying
     * them.
     */
    public void setDelays(@Nullable SplittableRandom random) {
        delayRandom = random;
    }

    public void atNextBegin(Runnable action) {
        atNextBegin = action;
    }

    /**
     * Makes the member crash after it has stored the next received snapshot, but before it records that snapshot in its
     * Raft log. The action {@code kill} must kill the member's process.
     */
    public void killAtNextStored(Runnable kill) {
        killAtNextStored = kill;
    }

    /**
     * Stops delaying snapshot transfers, and cancels any fault that was planned for the next transfer. The disk space
     * limit of {@link #limitRoom} stays in force, because a healthy member must be able to work within that limit.
     */
    public void recover() {
        delayRandom = null;
        killAtNextStored = null;
        atNextBegin = () -> {};
    }

    /**
     * Records that the run has stopped injecting faults. From now on, the member has {@code GRACE_NANOS} to free disk
     * space for incoming snapshots.
     */
    void onFaultsEnded() {
        faultsEndedNanos = events.nowNanos();
    }

    void onBegin() {
        events.after(0, atNextBegin);
        atNextBegin = () -> {};
    }

    /**
     * Stores a fully received snapshot. Returns false if a planned fault is about to kill the receiving process. The
     * caller must then not tell the Raft node about the snapshot.
     */
    boolean commit(long groupId, SimDisk disk, SnapshotStore.Sink sink, EntryId id)
            throws IOException, StorageException {
        Path snapshots = MemberFilePaths.snapshots(directory.get());
        String name = String.format(Locale.ROOT, "%016x-%016x.snap", id.term(), id.index());
        Runnable kill = killAtNextStored;
        boolean isNewest = disk.durableNames(snapshots).stream().allMatch(other -> other.compareTo(name) < 0);
        sink.commit();
        if (kill == null || groupId != group || !isNewest) {
            return true;
        }
        killAtNextStored = null;
        events.after(0, () -> {
            unrecorded = snapshots.resolve(name);
            unrecordedGroup = groupId;
            kill.run();
        });
        return false;
    }

    /**
     * Checks that a restarted Raft node has deleted any snapshot file whose installation was interrupted by a crash.
     */
    void onNodeStarted(long groupId, SimDisk disk) {
        if (groupId != unrecordedGroup) {
            return;
        }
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
        return delayRandom == null || delayRandom.nextBoolean()
                ? 0
                : delayRandom.nextLong(SimulationTimeouts.ELECTION_NANOS);
    }

    /**
     * Writes the first chunk of an incoming snapshot whose total size is {@code sizeBytes}. If {@link #limitRoom} was
     * called, then during this write the disk has room for only two copies of the state machine's data.
     */
    void writeFirst(long groupId, SimDisk disk, OutputStream sink, byte[] piece, long sizeBytes) throws IOException {
        if (onTooSmall == null || groupId != group) {
            sink.write(piece);
            return;
        }
        // Read the file sizes from a copy of the disk. Reading the original could trigger injected disk faults.
        Disk copy = disk.copy().process();
        Set<ByteBuffer> files = new HashSet<>();
        Path checkpoints = MemberFilePaths.checkpoints(directory.get());
        long stateBytes = addFiles(copy, directory.get().resolve("state"), files);
        long checkpointBytes = addFiles(copy, checkpoints, files);
        long room = Math.max(0, 2 * Math.max(stateBytes, sizeBytes) + SLACK_BYTES - stateBytes - checkpointBytes);
        long usable = copy.usableSpace(MemberFilePaths.DIRECTORY);
        long capacity = disk.usedBytes() + usable;
        disk.setCapacity(disk.usedBytes() + Math.min(room, usable));
        try {
            sink.write(piece);
        } catch (IOException e) {
            if (room < sizeBytes && events.nowNanos() - GRACE_NANOS > faultsEndedNanos) {
                onTooSmall.accept("it keeps " + copy.list(checkpoints) + ", and " + e.getMessage());
            }
            throw e;
        } finally {
            disk.setCapacity(capacity);
        }
    }

    /**
     * Returns the total size of the files under {@code path}, and adds their contents to {@code files}. A file whose
     * content is already in {@code files} is not counted, as if it were a hard link that takes no extra space.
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
