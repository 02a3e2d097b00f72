package dev.coracle.wal.shared;

import dev.coracle.node.Agent;
import dev.coracle.node.Disk;
import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.Directories;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.FileSnapshotStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The storage of all Raft replicas on a host. It consists of one {@link SharedLogStore} and a directory for each
 * replica. A replica is identified by a numeric key, and gets its own {@code LogStore} and {@code SnapshotStore}, in
 * which its group ID is always 0. The caller must hold the lock on the host's directory. This class is thread-safe.
 */
public final class HostStorage implements AutoCloseable {
    /** The key of the root group, which is the internal Raft group that manages the cluster of hosts. */
    public static final long ROOT = 0;

    /** The commit index and last index of a replica's log. */
    public record Extent(long commit, long lastIndex) {
        /** The commit index and last index of an empty log. */
        public static final Extent EMPTY = new Extent(0, 0);
    }

    private final Disk disk;
    private final HostDirectoryLayout layout;
    private final SharedLogOptions options;
    private final Executor helpers;

    /**
     * The most recently opened log of each replica, by key. Any earlier log of the same replica has been closed. This
     * field and those below are guarded by {@code this}.
     */
    private final Map<Long, ReplicaLogView> views = new HashMap<>();

    private @Nullable SharedLogStore log;
    private boolean closed;

    /** Creates a storage whose background work writes files sequentially, not in parallel. */
    public HostStorage(Disk disk, Path directory, SharedLogOptions options) {
        this(disk, directory, options, Runnable::run);
    }

    /**
     * Creates the storage without accessing any file. The shared log is opened or created by the first call that needs
     * it.
     *
     * @param helpers the executor for parallel file writes; see {@link SharedLogStore#open}
     */
    public HostStorage(Disk disk, Path directory, SharedLogOptions options, Executor helpers) {
        this.helpers = helpers;
        this.disk = disk;
        this.layout = new HostDirectoryLayout(directory);
        this.options = options;
    }

    /**
     * Returns the path of a replica's directory, which may not exist yet. It has the same layout as a standalone
     * member's data directory.
     */
    public Path directoryOf(long key) {
        return layout.group(key);
    }

    /** Returns a replica's snapshot store. Its directory is created with the first snapshot. */
    public SnapshotStore snapshots(long key) {
        return new ReplicaSnapshotStore(disk, layout.snapshots(key));
    }

    /**
     * Returns a replica's snapshot store as a {@link FileSnapshotStore}, for a state machine that keeps its data on
     * disk. Unlike {@link #snapshots}, this creates the snapshot directory immediately.
     */
    public FileSnapshotStore snapshotFiles(long key) throws StorageException {
        // Open the shared log before creating the replica's directory. Creating a new shared log fails if any replica
        // directory exists, because that suggests that the log was lost.
        log();
        return FileSnapshotStore.open(disk, layout.snapshots(key), ReplicaLogView.GROUP);
    }

    /**
     * Opens and recovers a replica's log, and deletes the replica's unfinished snapshots. The log is empty if the key
     * is new. If the replica's log was opened before, that earlier instance is closed. Closing the returned log does
     * not close the shared log.
     *
     * <p>Only the log of {@link #ROOT} has a {@code housekeeping()} worker, which does the background work for the
     * whole shared log. That worker throws an exception if the shared log fails, which stops the root group.
     *
     * @throws GroupStorageException if this replica's files are damaged or missing
     * @throws StorageException if the shared log cannot be opened, or has failed
     */
    public LogStore openLog(long key) throws StorageException {
        return openLog(key, null);
    }

    /**
     * Opens a replica's log like {@link #openLog(long)}.
     *
     * @param trusted a snapshot that the replica will not restore, and that is therefore not verified; or null
     */
    public LogStore openLog(long key, @Nullable EntryId trusted) throws StorageException {
        SharedLogStore shared = log();
        closeView(key);
        LogStore.Recovered recovered = shared.recoverGroup(key, trusted);
        new ReplicaSnapshotStore(disk, layout.snapshots(key)).deleteTemporaries();
        Agent housekeeping = key == ROOT ? shared.housekeeping() : Agent.idle("housekeeping");
        ReplicaLogView view = new ReplicaLogView(shared, key, recovered, housekeeping);
        synchronized (this) {
            views.put(key, view);
        }
        return view;
    }

    /**
     * Returns the commit index and last index of a replica's log, even if the replica is not running. Reads no file
     * once the log is open.
     */
    public Extent extent(long key) throws StorageException {
        return log().extent(key);
    }

    /** Returns the term of the last entry of a replica's log, or 0. Reads no file once the log is open. */
    public long lastTerm(long key) throws StorageException {
        List<EntryId> terms = log().retainedTerms(key);
        return terms.isEmpty() ? 0 : terms.get(terms.size() - 1).term();
    }

    /**
     * Reads a replica's entries to verify them, and returns the snapshot from which the replica would start. This
     * changes nothing, so the replica may be running.
     *
     * @throws StorageException if a file is damaged, or was deleted during the read
     */
    public SnapshotMetadata verify(long key) throws StorageException {
        return log().verify(key);
    }

    /** Returns a read-only store of a replica's snapshots. */
    public FileSnapshotStore snapshotsForReading(long key) {
        return FileSnapshotStore.forReading(disk, layout.snapshots(key), ReplicaLogView.GROUP);
    }

    /** Returns the keys of the replicas that have a log, including damaged ones, in ascending order. */
    public List<Long> keys() throws StorageException {
        return log().groups();
    }

    /**
     * Returns the sorted keys of the replicas that have a log or a directory. This can include more replicas than
     * {@link #keys}, because an on-disk state machine creates its directory before the first log record is written.
     */
    public List<Long> keysWithFiles() throws StorageException {
        SortedSet<Long> keys = new TreeSet<>(keys());
        try {
            Directories.contents(disk, layout.groups()).stream()
                    .filter(name -> name.matches("[0-7][0-9a-f]{15}"))
                    .forEach(name -> keys.add(HexFormat.fromHexDigitsToLong(name)));
        } catch (IOException e) {
            throw new StorageException("cannot list " + layout.groups() + " (" + e + ")", e);
        }
        return List.copyOf(keys);
    }

    /**
     * Durably deletes a replica's log. The replica must have stopped, and its key must not be used again. Its directory
     * is deleted later, in the background or at the next start.
     */
    public void drop(long key) throws StorageException {
        SharedLogStore shared = log();
        closeView(key);
        shared.drop(key);
    }

    /** Makes everything durable, unless the shared log has failed, and closes that log if it was opened. */
    @Override
    public synchronized void close() throws StorageException {
        closed = true;
        if (log != null) {
            log.close();
        }
    }

    private synchronized SharedLogStore log() throws StorageException {
        if (closed) {
            throw new StorageException(
                    "the log in " + layout.directory() + " was closed, because its host has stopped");
        }
        if (log == null) {
            log = SharedLogStore.open(disk, layout.directory(), this::snapshots, options, helpers);
        }
        return log;
    }

    private void closeView(long key) {
        ReplicaLogView view;
        synchronized (this) {
            view = views.remove(key);
        }
        if (view != null) {
            view.close();
        }
    }
}
