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
 * How a host receives snapshots: how fast, and with how much room. Limited room is what the guide asks for, two copies of the
 * state. It applies only while the first piece of a snapshot is written, which is when a member looks at it, because the
 * reserve of a simulated log is larger than any simulated state.
 */
public final class SnapshotReception {
    private static final Path STATE = MemberFiles.DIRECTORY.resolve("state");

    /** For the small files that a checkpoint does not share with the machine. Less than one table. */
    private static final int SLACK_BYTES = 400;

    /** How long a member may lack room once all faults have ended. */
    private static final long PATIENCE_NANOS = 100 * Timing.ELECTION_NANOS;

    private final EventQueue events;

    /** Hears that the room does not suffice; null while there is no limit. */
    private @Nullable Consumer<String> onStuck;

    /** Decides on delays; null while there are none. */
    private @Nullable SplittableRandom delayRandom;

    private Runnable atNextBegin = () -> {};
    private @Nullable Runnable killAtNextStored;

    /** The file that the last process stored just before it was killed, and so has not recorded. */
    private @Nullable Path unrecorded;

    private long calmSinceNanos = Long.MAX_VALUE;

    SnapshotReception(EventQueue events) {
        this.events = events;
    }

    /** Limits the room for the rest of the run. */
    public void limitRoom(Consumer<String> newOnStuck) {
        onStuck = newOnStuck;
    }

    /** Lets each step of a transfer take up to an election timeout; null ends it. */
    public void setDelays(@Nullable SplittableRandom chance) {
        delayRandom = chance;
    }

    public void atNextBegin(Runnable action) {
        atNextBegin = action;
    }

    /** Lets the process end between storing its next snapshot and recording it. The room must be limited. */
    public void killAtNextStored(Runnable kill) {
        killAtNextStored = kill;
    }

    /** Ends all faults. Limited room is none. */
    public void recover() {
        delayRandom = null;
        killAtNextStored = null;
        atNextBegin = () -> {};
    }

    /** Notes that no further fault will come. */
    void onFaultsEnded() {
        calmSinceNanos = events.nowNanos();
    }

    void onBegin() {
        events.after(0, atNextBegin);
        atNextBegin = () -> {};
    }

    /** Commits a snapshot, and tells whether the process lives to hand it to its node. */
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

    /** Checks that a node which has just recovered has freed the room of what it had not recorded. */
    void onNodeStarted(SimDisk disk) {
        Path file = unrecorded;
        unrecorded = null;
        try {
            if (file != null && onStuck != null && disk.copy().process().exists(file)) {
                onStuck.accept("it starts with " + file + ", which its log does not record");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** How long the next step takes besides. */
    long delayNanos() {
        return delayRandom == null || delayRandom.nextBoolean() ? 0 : delayRandom.nextLong(Timing.ELECTION_NANOS);
    }

    /** Writes the first piece of a snapshot of {@code sizeBytes}. */
    void writeFirst(SimDisk disk, OutputStream sink, byte[] piece, long sizeBytes) throws IOException {
        if (onStuck == null) {
            sink.write(piece);
            return;
        }
        // Looking at the disk itself would set off its faults.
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
            if (room < sizeBytes && events.nowNanos() - PATIENCE_NANOS > calmSinceNanos) {
                onStuck.accept("it keeps " + copy.list(MemberFiles.CHECKPOINTS) + ", and " + e.getMessage());
            }
            throw e;
        } finally {
            disk.setCapacity(capacity);
        }
    }

    /** Returns the size of the files that are new to the set. Equal files count once, as if links always worked. */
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
