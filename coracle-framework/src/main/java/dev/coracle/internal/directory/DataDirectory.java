package dev.coracle.internal.directory;

import dev.coracle.StartException;
import dev.coracle.internal.base.Logging;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's directory, locked: the file that says what it is, the log and the snapshots. Or, of a node that keeps nothing,
 * what such a file would say, and no directory at all.
 */
public final class DataDirectory implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private static final String LOCK = "lock";
    private static final String WAL = "wal";

    /** A log that is not of etcd's kind, and would not find its own files among those. */
    private static final String OTHER_LOG = "log";

    private static final String TEMPORARY_SUFFIX = ".tmp";

    /** Of the file beside a log that says how much of it is durable. */
    private static final String SYNCED_SUFFIX = ".synced";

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

    /** Set while a member has joined to vote and does not vote yet. */
    private final MarkerFile awaitsVote;

    /** Set before a founder's cluster file is written; its value is {@link #stoppedBy}. */
    private final MarkerFile founder;

    /** Set from before a restore's first write until its last one, the cluster file. While it is set, data may be deleted. */
    private final MarkerFile restoring;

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
        awaitsVote = new MarkerFile(disk, path, "awaits-vote");
        founder = new MarkerFile(disk, path, "founder");
        restoring = new MarkerFile(disk, path, "restoring");
    }

    /** What a node has in place of a directory that keeps nothing. */
    public static DataDirectory inMemory() {
        return new DataDirectory(null, NOWHERE, WAL, null, null);
    }

    /** Creates the directory if it is missing, and locks it. The node has a log of etcd's kind. */
    public static DataDirectory open(Disk disk, Path path) throws StartException, StorageException {
        return open(disk, path, WAL);
    }

    /** The same for a node that has another kind of log. */
    public static DataDirectory openWithOtherLog(Disk disk, Path path) throws StartException, StorageException {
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
            directory.readMarks(disk);
            done = true;
            return directory;
        } finally {
            if (!done) {
                close(lock);
            }
        }
    }

    private void readMarks(Disk kept) throws StorageException {
        try {
            for (String name : kept.list(path)) {
                List.of(awaitsVote, founder, restoring).forEach(mark -> mark.recognize(name));
            }
        } catch (IOException e) {
            throw ClusterFile.failed("list", path, e);
        }
        if (file != null && isRestoring()) {
            // A restore was killed right after its last write, which must be durable before the mark goes.
            file.write(kept, path);
            restoring.set(null);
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

    public Path path() {
        return path;
    }

    /** How much room the disk has, or -1 if that is not known. */
    public long usableBytes() {
        try {
            return disk == null ? -1 : disk.usableSpace(path);
        } catch (IOException e) {
            return -1;
        }
    }

    public Path log() {
        return path.resolve(logName);
    }

    public Path snapshots() {
        return path.resolve(SNAPSHOTS);
    }

    /** What the directory is; null if it is empty. */
    public @Nullable ClusterFile file() {
        return file;
    }

    /** The cluster file of a directory that holds a member. */
    public ClusterFile member() {
        return Objects.requireNonNull(file);
    }

    /** How what the directory is changes. */
    public interface Change {
        ClusterFile of(ClusterFile file);
    }

    /** Says what the directory is from now on. */
    public synchronized void become(ClusterFile newFile) throws StorageException {
        requireOpen();
        if (!newFile.equals(file)) {
            if (disk != null) {
                newFile.write(disk, path);
            }
            file = newFile;
            restoring.set(null);
        }
    }

    private void requireOpen() throws StorageException {
        if (closed) {
            throw new StorageException(path + " may belong to another node by now: this one has closed it");
        }
    }

    /** Changes what the directory is. */
    public synchronized ClusterFile change(Change change) throws StorageException {
        ClusterFile current = file;
        if (current == null) {
            throw new IllegalStateException("an empty directory cannot be changed");
        }
        ClusterFile changed = change.of(current);
        become(changed);
        return changed;
    }

    /** Tells whether this member has joined to vote and does not vote yet. */
    public boolean awaitsVote() {
        return awaitsVote.value() != null;
    }

    /** Remembers whether this member has joined to vote and does not vote yet, durably. */
    public synchronized void setAwaitsVote(boolean awaits) throws StorageException {
        if (!closed) {
            awaitsVote.set(awaits ? "" : null);
        }
    }

    /** Tells whether this member began its cluster alone and empty, and may yet turn out to have begun a second one. */
    public boolean isFounder() {
        return founder.value() != null;
    }

    /** Remembers that durably, and forgets {@link #stoppedBy}. */
    public synchronized void setFounder(boolean isFounder) throws StorageException {
        requireOpen();
        founder.set(isFounder ? "" : null);
    }

    /** The id of the cluster whose call has stopped this founder, in hexadecimal; null if there is none. */
    public @Nullable String stoppedBy() {
        String other = founder.value();
        return other == null || other.isEmpty() ? null : other;
    }

    /** Remembers durably that another cluster's call stops this founder. */
    public synchronized void setStoppedBy(String clusterId) throws StorageException {
        requireOpen();
        founder.set(clusterId);
    }

    /** Tells whether a restore has begun here and has not ended. */
    public boolean isRestoring() {
        return restoring.value() != null;
    }

    /**
     * Marks the directory as being restored, and deletes what an unfinished restore has left. {@link #become} ends that.
     *
     * @throws StartException if it holds other data
     */
    public synchronized void beginRestore() throws StartException, StorageException {
        if (!isRestoring() && (file != null || holdsAnyLog() || holdsFiles(snapshots()))) {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    path + " holds a member, or what is left of one: restore into an empty directory");
        }
        restoring.set("");
        Disk kept = Objects.requireNonNull(disk);
        try {
            for (String name : List.of(WAL, OTHER_LOG, SNAPSHOTS)) {
                // The folders themselves may be links or mount points.
                if (kept.exists(path.resolve(name))) {
                    empty(kept, path.resolve(name));
                }
                if (kept.exists(path.resolve(name + SYNCED_SUFFIX))) {
                    kept.delete(path.resolve(name + SYNCED_SUFFIX));
                }
            }
            kept.syncDirectory(path);
        } catch (IOException e) {
            throw ClusterFile.failed("delete an unfinished restore in", path, e);
        }
    }

    private static void empty(Disk disk, Path folder) throws IOException {
        for (String name : disk.list(folder)) {
            Path child = folder.resolve(name);
            try {
                disk.delete(child);
            } catch (DirectoryNotEmptyException e) {
                empty(disk, child);
                disk.delete(child);
            }
        }
        disk.syncDirectory(folder);
    }

    /**
     * Notes a start, durably.
     *
     * @param random makes the id of the start
     * @return the ids of the last starts, this one last; none if they cannot be written, so that a disk that is full, or
     *     that can only be read, keeps no member from running
     */
    public List<Long> noteStart(long random) {
        if (disk == null) {
            return List.of();
        }
        synchronized (startsLock) {
            try {
                StartHistory before = StartHistory.read(disk, path);
                StartHistory history = before.with(before.nextId(random));
                history.write(disk, path);
                starts = history;
                return history.ids();
            } catch (IOException e) {
                LOG.warn(
                        "{} cannot be written, so that the other members cannot tell this directory from a copy: {}",
                        path.resolve(StartHistory.NAME),
                        e.toString());
                return List.of();
            }
        }
    }

    /** Notes that another member has let the last start in. */
    public void startAdmitted() {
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
                LOG.debug("{} cannot be written", path.resolve(StartHistory.NAME), e);
            }
        }
    }

    /** Tells whether there is a log of the kind that this node has. */
    public boolean holdsLog() throws StorageException {
        return holdsFiles(log());
    }

    /** Tells whether there is a log of any kind. */
    public boolean holdsAnyLog() throws StorageException {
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
    public synchronized void setAside(long id) throws StorageException {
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
