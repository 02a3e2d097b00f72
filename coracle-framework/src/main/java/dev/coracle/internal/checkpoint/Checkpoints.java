package dev.coracle.internal.checkpoint;

import dev.coracle.internal.base.Logging;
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
 * The directories of a member's checkpoints, named {@code INDEX-CHECKSUM}. Each is filled under a temporary name and made
 * durable before a {@code .snap} file lists its files. Invariant: it stays for as long as a {@code .snap} file names it,
 * or may do so again after a power cut, and while somebody holds its index. Thread-safe.
 */
public final class Checkpoints implements AutoCloseable {
    /** The name of their parent in a data directory. */
    public static final String NAME = "checkpoints";

    static final long GROUP = 0;

    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    /** Also matches the temporary names, and those that an engine derives from them. */
    private static final Pattern OWN_NAME = Pattern.compile("([0-9a-f]{16})-.+");

    private final Disk disk;
    private final FileTree parent;
    private final FileSnapshotStore snapshots;
    private final SuspectFiles suspects = new SuspectFiles();

    /** Guarded by this, like {@link #temporaries}. */
    private final List<Hold> holds = new ArrayList<>();

    private long temporaries;

    /** Used only by the snapshot writer. */
    private Runnable afterPurge = () -> {};

    /** Tells whether a new checkpoint in place of the given one would free room. */
    private volatile Predicate<Checkpoint> wasteful = checkpoint -> false;

    private final AtomicBoolean demandForRoom = new AtomicBoolean();

    /** Once set, no directory is published or deleted. Written while synchronized. */
    private volatile boolean closed;

    /** Keeps all directories of an index. Closing it deletes those that are not needed any more. */
    final class Hold implements AutoCloseable {
        private final long index;

        private Hold(long index) {
            this.index = index;
        }

        /** A name that does not exist yet, for a directory that will be published. */
        FileTree newTemporary() throws IOException {
            synchronized (Checkpoints.this) {
                requireOpen();
                disk.createDirectories(parent.root());
                String name;
                do {
                    name = String.format(Locale.ROOT, "%016x-%d.tmp", index, ++temporaries);
                } while (parent.find(name) != null);
                return parent.child(name);
            }
        }

        /** Makes a temporary directory, whose files are synced, durable under its final name. */
        void publish(FileTree temporary, FileList list) throws IOException {
            temporary.syncDirectories(list);
            disk.createDurably(parent.root());
            Checkpoint target = of(index, list);
            synchronized (Checkpoints.this) {
                requireOpen();
                if (disk.exists(target.tree().root())) {
                    // A .snap file may need it at any moment.
                    mend(target, new Checkpoint(temporary, list));
                } else {
                    disk.rename(temporary.root(), target.tree().root());
                }
                disk.syncDirectory(parent.root());
            }
        }

        @Override
        public void close() {
            synchronized (Checkpoints.this) {
                if (holds.remove(this)) {
                    sweep();
                }
            }
        }
    }

    /** The checkpoints beside a directory of snapshots. */
    public Checkpoints(Disk disk, FileSnapshotStore snapshots) {
        this.disk = disk;
        this.parent = new FileTree(disk, snapshots.directory().resolveSibling(NAME));
        this.snapshots = snapshots;
    }

    FileSnapshotStore snapshots() {
        return snapshots;
    }

    SuspectFiles suspects() {
        return suspects;
    }

    synchronized Hold hold(long index) {
        Hold hold = new Hold(index);
        holds.add(hold);
        return hold;
    }

    Checkpoint of(long index, FileList list) {
        return new Checkpoint(parent.child(String.format(Locale.ROOT, "%016x-%08x", index, list.checksum())), list);
    }

    /**
     * The checkpoint that a {@code .snap} file names. Null for another kind of snapshot, and if the file itself holds all the
     * bytes, as it does when a version without checkpoints has received it.
     */
    @Nullable
    Checkpoint namedBy(SnapshotStore.Source source, Manifest manifest) {
        FileList list = manifest.files();
        return list == null || source.size() > manifest.size()
                ? null
                : of(source.metadata().index(), list);
    }

    private @Nullable Checkpoint namedBy(EntryId id) throws IOException, StorageException {
        try (SnapshotStore.Source source = snapshots.open(GROUP, id)) {
            return namedBy(source, Manifest.read(source.data()));
        }
    }

    /** The checkpoint of the newest snapshot; null if it has none, or cannot be read. */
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

    /** Reads all files of the newest checkpoint, which a running member may replace meanwhile, and describes a fault. */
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

    /** Notes that a leader's checkpoint does not fit. A member that is behind applies nothing, so no snapshot would fall due. */
    void onLackOfRoom() {
        Checkpoint newest = newest();
        if (newest != null && wasteful.test(newest)) {
            demandForRoom.set(true);
        }
    }

    boolean takeDemandForRoom() {
        return demandForRoom.getAndSet(false);
    }

    /** Runs an action when the log has recorded a newer snapshot. */
    void afterNextPurge(Runnable action) {
        afterPurge = action;
    }

    void onPurged() {
        sweep();
        afterPurge.run();
    }

    /** Deletes the directories that nobody needs. After a failure, the next call tries again. */
    public synchronized void sweep() {
        try {
            if (closed || !disk.exists(parent.root())) {
                return;
            }
            for (String name : disk.list(parent.root())) {
                Matcher own = OWN_NAME.matcher(name);
                if (own.matches() && !isNeeded(Long.parseUnsignedLong(own.group(1), 16), parent.child(name))) {
                    // The .snap file that named it must not come back.
                    disk.syncDirectory(snapshots.directory());
                    parent.child(name).delete();
                }
            }
        } catch (IOException | StorageException e) {
            LOG.warn("old checkpoints in {} cannot be deleted: {}", parent.root(), e.toString());
        }
    }

    private boolean isNeeded(long index, FileTree directory) throws StorageException {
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

    /** Renames a damaged file, so that no start uses it. No further checkpoint is published: it would hold the same file. */
    synchronized void setAside(Checkpoint checkpoint, FileList.File file) throws IOException {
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

    /** Waits for a change in progress. Called before the data directory is unlocked. */
    @Override
    public synchronized void close() {
        closed = true;
    }
}
