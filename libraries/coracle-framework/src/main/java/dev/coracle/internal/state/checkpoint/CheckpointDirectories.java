package dev.coracle.internal.state.checkpoint;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.node.Disk;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.EntryId;
import dev.coracle.wal.FileSnapshotStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the directories of a member's checkpoints, which are named {@code INDEX-CHECKSUM}. Each directory is filled
 * under a temporary name, and is made durable before a {@code .snap} file refers to it. Thread-safe.
 *
 * <p>A directory is deleted only when no {@link Hold} protects it and no {@code .snap} file refers to it. The deletion
 * of the {@code .snap} file must be durable first, because the file could otherwise reappear after a power failure.
 */
public final class CheckpointDirectories implements AutoCloseable {
    /** The name of the subdirectory of the data directory that holds the checkpoints. */
    public static final String NAME = "checkpoints";

    static final long GROUP = 0;

    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /**
     * Matches the name of a checkpoint directory, and captures its log index in hex. The pattern also matches temporary
     * directories, including those that a storage engine creates next to them under a derived name.
     */
    private static final Pattern OWN_NAME = Pattern.compile("([0-9a-f]{16})-.+");

    private final Disk disk;
    private final DirectoryTree parent;
    private final FileSnapshotStore snapshots;
    private final FailedCheckpointFileTracker suspects = new FailedCheckpointFileTracker();

    /**
     * The open {@link Hold} objects, each of which protects the checkpoints at one log index from deletion. Guarded by
     * {@code this}.
     */
    private final List<Hold> holds = new ArrayList<>();

    /** The counter that makes the names of temporary directories unique. Guarded by {@code this}. */
    private long temporaries;

    /** The action to run after old snapshots have been purged. Accessed only by the snapshot writer thread. */
    private Runnable afterPurge = () -> {};

    /**
     * A predicate that is true if a new checkpoint of the current state would be smaller on disk than the given
     * checkpoint.
     */
    private volatile Predicate<Checkpoint> wasteful = checkpoint -> false;

    private final AtomicBoolean demandForRoom = new AtomicBoolean();

    /**
     * Whether this object is closed, after which no directory is published or deleted. Written while holding
     * {@code this}.
     */
    private volatile boolean closed;

    /**
     * A handle that protects all checkpoint directories at one log index from deletion. Closing the handle deletes the
     * directories that are no longer needed.
     */
    final class Hold implements AutoCloseable {
        private final long index;

        private Hold(long index) {
            this.index = index;
        }

        /**
         * Returns an unused temporary path for a new checkpoint. The checkpoint is written there, and later renamed to
         * its final name.
         */
        DirectoryTree newTemporary() throws IOException {
            synchronized (CheckpointDirectories.this) {
                requireOpen();
                disk.createDirectories(parent.root());
                String name;
                do {
                    name = String.format(Locale.ROOT, "%016x-%d.tmp", index, ++temporaries);
                } while (parent.find(name) != null);
                return parent.child(name);
            }
        }

        /** Durably renames a temporary directory to its final name. The directory's files must already be synced. */
        void publish(DirectoryTree temporary, CheckpointFileList list) throws IOException {
            temporary.syncDirectories(list);
            disk.createDurably(parent.root());
            Checkpoint target = of(index, list);
            synchronized (CheckpointDirectories.this) {
                requireOpen();
                if (disk.exists(target.tree().root())) {
                    // A directory for this checkpoint already exists, and a .snap file may refer to it. It must
                    // therefore not disappear even briefly, so repair it in place from the new files.
                    mend(target, new Checkpoint(temporary, list));
                } else {
                    disk.rename(temporary.root(), target.tree().root());
                }
                disk.syncDirectory(parent.root());
            }
        }

        @Override
        public void close() {
            synchronized (CheckpointDirectories.this) {
                if (holds.remove(this)) {
                    sweep();
                }
            }
        }
    }

    /** Creates the manager for the checkpoints directory that is a sibling of the snapshot directory. */
    public CheckpointDirectories(Disk disk, FileSnapshotStore snapshots) {
        this.disk = disk;
        this.parent = new DirectoryTree(disk, snapshots.directory().resolveSibling(NAME));
        this.snapshots = snapshots;
    }

    FileSnapshotStore snapshots() {
        return snapshots;
    }

    FailedCheckpointFileTracker suspects() {
        return suspects;
    }

    synchronized Hold hold(long index) {
        Hold hold = new Hold(index);
        holds.add(hold);
        return hold;
    }

    Checkpoint of(long index, CheckpointFileList list) {
        return new Checkpoint(parent.child(String.format(Locale.ROOT, "%016x-%08x", index, list.checksum())), list);
    }

    /**
     * Returns the checkpoint directory that a {@code .snap} file refers to. Returns null if the snapshot is not a
     * checkpoint, or if the checkpoint's files are embedded in the {@code .snap} file. Versions without checkpoint
     * support store a received checkpoint in that embedded form.
     */
    @Nullable
    Checkpoint namedBy(SnapshotStore.Source source, CheckpointManifest manifest) {
        CheckpointFileList list = manifest.files();
        return list == null || source.size() > manifest.size()
                ? null
                : of(source.metadata().index(), list);
    }

    private @Nullable Checkpoint namedBy(EntryId id) throws IOException, StorageException {
        try (SnapshotStore.Source source = snapshots.open(GROUP, id)) {
            return namedBy(source, CheckpointManifest.read(source.data()));
        }
    }

    /** Returns the checkpoint of the newest snapshot, or null if that snapshot has none or cannot be read. */
    @Nullable
    Checkpoint newest() {
        try {
            List<EntryId> ids = snapshots.list(GROUP);
            return ids.isEmpty() ? null : namedBy(ids.get(0));
        } catch (IOException | StorageException e) {
            LOG.debug("the newest snapshot cannot be read", e);
            return null;
        }
    }

    /**
     * Verifies all files of the newest checkpoint, and returns a description of the first problem. Reports nothing if a
     * running member has replaced the checkpoint in the meantime.
     */
    public Optional<String> findDamage() {
        Checkpoint checkpoint = newest();
        try {
            if (checkpoint != null) {
                checkpoint.verify();
            }
        } catch (IOException | Checkpoint.DamagedException e) {
            Checkpoint now = newest();
            if (checkpoint != null && now != null && now.tree().equals(checkpoint.tree())) {
                return Optional.of(String.valueOf(e.getMessage()));
            }
        }
        return Optional.empty();
    }

    private static void mend(Checkpoint existing, Checkpoint equal) throws IOException {
        try {
            existing.mendFrom(equal);
        } catch (Checkpoint.DamagedException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    void setWasteful(Predicate<Checkpoint> test) {
        wasteful = test;
    }

    /**
     * Tries to free disk space when a checkpoint from the leader does not fit. Requests a new local snapshot if that
     * would be smaller than the current local checkpoint. The request is needed because regular snapshots are triggered
     * by applying entries, and this member applies no entries while it waits for the leader's checkpoint.
     */
    void onLackOfRoom() {
        Checkpoint newest = newest();
        if (newest != null && wasteful.test(newest)) {
            demandForRoom.set(true);
        }
    }

    boolean takeDemandForRoom() {
        return demandForRoom.getAndSet(false);
    }

    /**
     * Sets the action to run each time that old snapshots have been deleted. They are deleted after a newer snapshot
     * has been recorded in the log.
     */
    void afterNextPurge(Runnable action) {
        afterPurge = action;
    }

    void onPurged() {
        sweep();
        afterPurge.run();
    }

    /**
     * Deletes the checkpoint directories that are no longer needed. A failure is logged, and the next call tries again.
     */
    public synchronized void sweep() {
        try {
            if (closed || !disk.exists(parent.root())) {
                return;
            }
            for (String name : disk.list(parent.root())) {
                Matcher own = OWN_NAME.matcher(name);
                if (own.matches() && !isNeeded(Long.parseUnsignedLong(own.group(1), 16), parent.child(name))) {
                    // First make the deletion of the .snap file durable, so that it cannot reappear without its
                    // checkpoint after a crash.
                    disk.syncDirectory(snapshots.directory());
                    parent.child(name).delete();
                }
            }
        } catch (IOException | StorageException e) {
            LOG.warn("old checkpoints in {} cannot be deleted: {}", parent.root(), e.toString());
        }
    }

    private boolean isNeeded(long index, DirectoryTree directory) throws StorageException {
        if (holds.stream().anyMatch(hold -> hold.index == index)) {
            return true;
        }
        for (EntryId id : snapshots.list(GROUP)) {
            try {
                Checkpoint named = id.index() == index ? namedBy(id) : null;
                if (named != null && named.tree().equals(directory)) {
                    return true;
                }
            } catch (IOException | StorageException unreadable) {
                return true;
            }
        }
        return false;
    }

    /**
     * Renames a corrupt checkpoint file so that the member does not use it at its next start. Also stops this object
     * from publishing further checkpoints, because they would contain the same corrupt file.
     */
    synchronized void setAside(Checkpoint checkpoint, CheckpointFileList.File file) throws IOException {
        requireOpen();
        closed = true;
        Path path = checkpoint.tree().path(file.name());
        Path aside = checkpoint.tree().path(file.name() + Checkpoint.BROKEN_SUFFIX);
        disk.rename(path, aside);
        checkpoint.tree().syncDirectories(checkpoint.list());
        LOG.warn("the damaged file {} is kept as {}", path, aside);
    }

    void requireOpen() throws IOException {
        if (closed) {
            throw new IOException("the member has stopped");
        }
    }

    /**
     * Prevents further changes, after waiting for any change in progress. Called before the data directory is unlocked.
     */
    @Override
    public synchronized void close() {
        closed = true;
    }
}
