package dev.coracle;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A node's directory, locked: the file that says what it is, the log and the snapshots. Or, of a node that keeps nothing,
 * what such a file would say, and no directory at all.
 */
final class DataDirectory implements AutoCloseable {
    private static final String LOCK = "lock";
    private static final String WAL = "wal";

    /** A log that is not of etcd's kind, and would not find its own files among those. */
    private static final String OTHER_LOG = "log";

    /**
     * An empty file that is there as long as a member has joined to vote and does not vote yet. Not a line of the cluster
     * file, which versions without learners that join would lose.
     */
    private static final String AWAITS_VOTE = "awaits-vote";

    private static final String TEMPORARY_SUFFIX = ".tmp";

    /** What a node that keeps nothing is said to be in. */
    private static final Path NOWHERE = Path.of("memory");

    private static final String SNAPSHOTS = "snap";

    /** Null in memory, as the lock. */
    private final @Nullable Disk disk;

    private final Path path;
    private final String logName;
    private final @Nullable DiskFile lock;

    /** Changed under the lock. Requests read it, and must not wait for a disk that hangs. */
    private volatile @Nullable ClusterFile file;

    private volatile boolean awaitsVote;

    /** Not this object's own: requests ask what the directory is, and must not wait for a disk that hangs. */
    private final Object startsLock = new Object();

    /** The starts with this directory; null if they cannot be written, or not any more. Guarded by {@link #startsLock}. */
    private @Nullable StartHistory starts;

    /** Guarded by this. */
    private boolean closed;

    private DataDirectory(
            @Nullable Disk disk, Path path, String logName, @Nullable DiskFile lock, @Nullable ClusterFile file) {
        this.disk = disk;
        this.path = path;
        this.logName = logName;
        this.lock = lock;
        this.file = file;
    }

    /** What a node has in place of a directory that keeps nothing. */
    static DataDirectory inMemory() {
        return new DataDirectory(null, NOWHERE, WAL, null, null);
    }

    /** Creates the directory if it is missing, and locks it. The node has a log of etcd's kind. */
    static DataDirectory open(Disk disk, Path path) throws StartException, StorageException {
        return open(disk, path, WAL);
    }

    /** The same for a node that has another kind of log. */
    static DataDirectory openWithOtherLog(Disk disk, Path path) throws StartException, StorageException {
        return open(disk, path, OTHER_LOG);
    }

    private static DataDirectory open(Disk disk, Path path, String logName) throws StartException, StorageException {
        DiskFile lock;
        try {
            disk.createDurably(path);
            lock = lock(disk, path);
        } catch (IOException e) {
            throw ClusterFile.failed("use", path, e);
        }
        boolean done = false;
        try {
            DataDirectory directory = new DataDirectory(disk, path, logName, lock, ClusterFile.read(disk, path));
            directory.awaitsVote = exists(disk, path.resolve(AWAITS_VOTE));
            done = true;
            return directory;
        } finally {
            if (!done) {
                close(lock);
            }
        }
    }

    private static DiskFile lock(Disk disk, Path path) throws IOException, StartException {
        Path file = path.resolve(LOCK);
        DiskFile lock;
        try {
            lock = disk.open(file, disk.exists(file) ? Disk.Mode.WRITE : Disk.Mode.CREATE_NEW);
        } catch (IOException e) {
            if (e instanceof Disk.LockedException) {
                throw inUse(path);
            }
            throw e;
        }
        boolean locked = false;
        try {
            locked = lock.tryLock();
        } finally {
            if (!locked) {
                close(lock);
            }
        }
        if (!locked) {
            throw inUse(path);
        }
        return lock;
    }

    private static StartException inUse(Path path) {
        return new StartException(
                StartException.Kind.IN_USE,
                "the data directory " + path
                        + " is in use by another node. Stop that one, or give this node a directory" + " of its own");
    }

    Path path() {
        return path;
    }

    Path log() {
        return path.resolve(logName);
    }

    Path snapshots() {
        return path.resolve(SNAPSHOTS);
    }

    /** What the directory is; null if it is empty. */
    @Nullable
    ClusterFile file() {
        return file;
    }

    /** Tells whether this member's cluster began by restore or recover, whenever the member joined it. Does not block. */
    boolean isRestored() {
        ClusterFile current = file;
        return current != null && ClusterIds.isRestored(current.clusterId());
    }

    /** How what the directory is changes. */
    interface Change {
        ClusterFile of(ClusterFile file);
    }

    /** Says what the directory is from now on. */
    synchronized void become(ClusterFile newFile) throws StorageException {
        if (closed) {
            throw new StorageException(path + " may belong to another node by now: this one has closed it");
        }
        if (!newFile.equals(file)) {
            if (disk != null) {
                newFile.write(disk, path);
            }
            file = newFile;
        }
    }

    /** Changes what the directory is. */
    synchronized ClusterFile change(Change change) throws StorageException {
        ClusterFile current = file;
        if (current == null) {
            throw new IllegalStateException("an empty directory cannot be changed");
        }
        ClusterFile changed = change.of(current);
        become(changed);
        return changed;
    }

    /** Tells whether this member has joined to vote and does not vote yet. */
    boolean awaitsVote() {
        return awaitsVote;
    }

    /** Remembers whether this member has joined to vote and does not vote yet, durably. */
    synchronized void setAwaitsVote(boolean awaits) throws StorageException {
        if (awaits == awaitsVote || closed) {
            return;
        }
        Path marker = path.resolve(AWAITS_VOTE);
        try {
            if (disk != null && awaits) {
                disk.open(marker, Disk.Mode.CREATE_OR_TRUNCATE).close();
            } else if (disk != null) {
                disk.delete(marker);
            }
            if (disk != null) {
                disk.syncDirectory(path);
            }
        } catch (IOException e) {
            throw ClusterFile.failed(awaits ? "write" : "delete", marker, e);
        }
        awaitsVote = awaits;
    }

    /**
     * Notes a start, durably.
     *
     * @param start a random id
     * @return the ids of the last starts, this one last; none if they cannot be written, so that a disk that is full, or
     *     that can only be read, keeps no member from running
     */
    List<Long> noteStart(long start) {
        if (disk == null) {
            return List.of();
        }
        synchronized (startsLock) {
            try {
                StartHistory history = StartHistory.read(disk, path).with(start);
                history.write(disk, path);
                starts = history;
                return history.ids();
            } catch (IOException e) {
                Engine.LOG.warn(
                        "{} cannot be written, so that the other members cannot tell this directory from a copy: {}",
                        path.resolve(StartHistory.NAME),
                        e.toString());
                return List.of();
            }
        }
    }

    /** Notes that another member has let the last start in. */
    void startAdmitted() {
        synchronized (startsLock) {
            if (disk == null
                    || starts == null
                    || starts.admitted() == starts.ids().size()) {
                return;
            }
            try {
                starts = starts.withAdmitted();
                starts.write(disk, path);
            } catch (IOException e) {
                // That counts only after many starts that nobody has let in.
                Engine.LOG.debug("{} cannot be written", path.resolve(StartHistory.NAME), e);
            }
        }
    }

    private static boolean exists(Disk disk, Path path) throws StorageException {
        try {
            return disk.exists(path);
        } catch (IOException e) {
            throw ClusterFile.failed("find", path, e);
        }
    }

    /** Tells whether there is a log of the kind that this node has. */
    boolean holdsLog() throws StorageException {
        return holdsFiles(log());
    }

    /** Tells whether there is a log of any kind. */
    boolean holdsAnyLog() throws StorageException {
        return holdsFiles(path.resolve(WAL)) || holdsFiles(path.resolve(OTHER_LOG));
    }

    private boolean holdsFiles(Path directory) throws StorageException {
        try {
            return disk != null
                    && disk.exists(directory)
                    && disk.list(directory).stream().anyMatch(name -> !name.endsWith(TEMPORARY_SUFFIX));
        } catch (IOException e) {
            throw ClusterFile.failed("list", directory, e);
        }
    }

    /**
     * Sets aside what a node left that is no member any more, so that another one can begin here; nothing is deleted. The
     * file that says so goes last: a crash in between finds it again.
     */
    synchronized void setAside(long id) throws StorageException {
        String suffix = ".left-" + Long.toUnsignedString(id);
        Disk kept = Objects.requireNonNull(disk, "what is in memory is gone and need not be set aside");
        for (String name : List.of(WAL, OTHER_LOG, SNAPSHOTS, StartHistory.NAME, ClusterFile.NAME)) {
            Path from = path.resolve(name);
            try {
                if (kept.exists(from)) {
                    kept.rename(from, freeName(kept, name + suffix));
                }
                kept.syncDirectory(path);
            } catch (IOException e) {
                throw ClusterFile.failed("rename", from, e);
            }
        }
        file = null;
    }

    /** A name that is not taken: some clusters give a node's id again. */
    private Path freeName(Disk kept, String name) throws IOException {
        Path free = path.resolve(name);
        for (int number = 2; kept.exists(free); number++) {
            free = path.resolve(name + "-" + number);
        }
        return free;
    }

    /** Waits for a change that is under way, so that nothing is written here once the lock is gone. */
    @Override
    public synchronized void close() {
        closed = true;
        synchronized (startsLock) {
            starts = null;
        }
        if (lock != null) {
            close(lock);
        }
    }

    private static void close(DiskFile lock) {
        try {
            lock.close();
        } catch (IOException e) {
            // Nothing was written; the lock ends with the process at the latest.
        }
    }
}
