package dev.coracle.internal.state.directory;

import dev.coracle.StartException;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import dev.coracle.internal.state.machine.SkippedEntryMarkerFiles;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's locked data directory, with the cluster file, the log and the snapshots. For an in-memory node there is no
 * directory, and this only holds the content of the cluster file.
 */
public final class DataDirectory implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /** The path reported for an in-memory node. */
    private static final Path IN_MEMORY_PATH = Path.of("memory");

    /** The amount of free space, in bytes, below which the disk is considered full. */
    private static final int FULL_BYTES = 64 << 10;

    /** The disk, or null for an in-memory node, in which case {@link #parts} and {@link #locks} are null too. */
    private final @Nullable Disk disk;

    private final Path path;
    private final String logName;
    private final @Nullable DataSubdirectories parts;

    /** The directory's file locks. Guarded by {@code this}. */
    private final @Nullable DirectoryLocks locks;

    private final NodeStartHistoryWriter starts;
    private volatile List<Long> startIds = List.of();

    /**
     * The contents of the cluster file, or null if there is none. Written while holding {@code this}. Volatile, so that
     * requests can read it without waiting for a hanging disk.
     */
    private volatile @Nullable ClusterIdentityFile file;

    /** The cluster file that this process has set aside, or null. Guarded by {@code this}. */
    private @Nullable ClusterIdentityFile former;

    /** The marker file that exists while this member is a learner that has asked to be promoted to a voter. */
    private final PersistentFlagFile awaitsVote;

    /**
     * The marker file that a newly joined host keeps while it waits for the cluster to replace the replicas of lost
     * hosts. The file is deleted when all those replicas have been replaced.
     */
    private final PersistentFlagFile awaitsCopies;

    /**
     * The marker file that exists if this node bootstrapped its cluster, alone or with {@code founders}. It is created
     * before the cluster file. If an existing cluster later makes this node stop, the marker also stores that
     * cluster's ID; see {@link #stoppedBy}.
     */
    private final PersistentFlagFile founder;

    /**
     * The marker file that exists during a restore, and shows that the directory's incomplete data may be deleted. It
     * is created before the restore's first write, and removed after the cluster file is written.
     */
    private final PersistentFlagFile restoring;

    /**
     * The marker file that exists while a node with an empty directory waits to bootstrap or join a cluster. It stores
     * the directory ID that the node has announced; see {@link #promisedIncarnation}.
     */
    private final PersistentFlagFile waiting;

    /**
     * The marker that records the last backup. Its value is the cluster ID, a hyphen, and {@link #lastBackupMillis}.
     */
    private final PersistentFlagFile lastBackup;

    /**
     * The marker that records how long this release has run here. Its value is the hexadecimal ID of the start that
     * wrote it, a hyphen, and {@link #runMillis}.
     */
    private final PersistentFlagFile runTime;

    /** Whether the directory has been closed. Guarded by {@code this}. */
    private boolean closed;

    /**
     * A future that completes when the state machine can no longer write to this directory. After {@link #close}, the
     * directory stays locked until then. Guarded by {@code this}.
     */
    private CompletableFuture<?> lastWriter = CompletableFuture.completedFuture(true);

    private DataDirectory(
            @Nullable Disk disk,
            Path path,
            String logName,
            @Nullable DataSubdirectories parts,
            @Nullable DirectoryLocks locks,
            @Nullable ClusterIdentityFile file) {
        this.disk = disk;
        this.path = path;
        this.logName = logName;
        this.parts = parts;
        this.locks = locks;
        starts = new NodeStartHistoryWriter(disk, path);
        this.file = file;
        awaitsVote = new PersistentFlagFile(disk, path, "awaits-vote");
        awaitsCopies = new PersistentFlagFile(disk, path, "awaits-copies");
        founder = new PersistentFlagFile(disk, path, "founder");
        restoring = new PersistentFlagFile(disk, path, "restoring");
        waiting = new PersistentFlagFile(disk, path, "waiting");
        lastBackup = new PersistentFlagFile(disk, path, "last-backup");
        runTime = new PersistentFlagFile(disk, path, "ran-level-11");
    }

    /** Creates an instance for an in-memory node, which has no files. */
    public static DataDirectory inMemory() {
        return new DataDirectory(null, IN_MEMORY_PATH, DataSubdirectories.WAL, null, null, null);
    }

    /**
     * Opens the data directory of a node that uses the default write-ahead log. Creates the directory if it is missing,
     * and locks it.
     */
    public static DataDirectory open(Disk disk, Path path) throws StartException, StorageException {
        return open(disk, path, DataSubdirectories.WAL, false);
    }

    /** Creates and locks the data directory of a node that uses a custom log store. */
    public static DataDirectory openWithOtherLog(Disk disk, Path path) throws StartException, StorageException {
        return open(disk, path, DataSubdirectories.OTHER_LOG, false);
    }

    /**
     * Creates and locks the data directory of a host, which holds the shared log and the files of the host's replicas.
     */
    public static DataDirectory openForHost(Disk disk, Path path) throws StartException, StorageException {
        return open(disk, path, DataSubdirectories.OTHER_LOG, true);
    }

    private static DataDirectory open(Disk disk, Path path, String logName, boolean isHost)
            throws StartException, StorageException {
        DirectoryLocks locks = new DirectoryLocks(disk, path);
        boolean done = false;
        try {
            DataSubdirectories parts = new DataSubdirectories(disk, path, logName, isHost);
            parts.checkLinks();
            DataDirectory directory =
                    new DataDirectory(disk, path, logName, parts, locks, ClusterIdentityFile.read(disk, path));
            directory.readMarkers(disk);
            done = true;
            return directory;
        } finally {
            if (!done) {
                locks.release();
            }
        }
    }

    /** Locks each subdirectory that is a symbolic link or a mount point. See {@link DirectoryLocks#lockParts}. */
    public synchronized void lockParts(boolean onDisk) throws StartException, StorageException {
        if (locks != null) {
            locks.lockParts(onDisk);
        }
    }

    private void readMarkers(Disk storage) throws StorageException {
        try {
            for (String name : storage.list(path)) {
                List.of(awaitsVote, awaitsCopies, founder, restoring, waiting, lastBackup, runTime)
                        .forEach(marker -> marker.recognize(name));
            }
            if (waiting.value() != null) {
                // Sync the directory to make the "waiting" marker file durable. The process that created the file may
                // have crashed before doing so.
                storage.syncDirectory(path);
            }
        } catch (IOException e) {
            throw ClusterIdentityFile.ioFailure("list", path, e);
        }
        if (file != null && isRestoring()) {
            // Both the cluster file and the "restoring" marker file exist, so a restore crashed just after its last
            // step, which writes the cluster file. Make the cluster file durable, and then remove the marker file.
            file.write(storage, path);
            restoring.set(null);
        }
    }

    public Path path() {
        return path;
    }

    /**
     * Returns the free space on the fullest of the volumes that hold the directory and its subdirectories, or -1 if
     * unknown.
     */
    public long usableBytes() {
        return parts == null ? -1 : parts.usableBytes();
    }

    /** Returns whether the disk is nearly full, which may explain a failure to write the cluster file. */
    public boolean isFull() {
        try {
            return disk != null && disk.usableSpace(path) < FULL_BYTES;
        } catch (IOException e) {
            return false;
        }
    }

    public Path log() {
        return path.resolve(logName);
    }

    public Path snapshots() {
        return path.resolve(DataSubdirectories.SNAPSHOTS);
    }

    /**
     * Returns the contents of the file that identifies this directory's member and cluster, or null if there is no such
     * file.
     */
    public @Nullable ClusterIdentityFile file() {
        return file;
    }

    /** Returns the contents of the file that identifies this directory's member and cluster. The file must exist. */
    public ClusterIdentityFile member() {
        return Objects.requireNonNull(file);
    }

    /** An update of the cluster file, which records the identity of this directory's member and cluster. */
    public interface Change {
        ClusterIdentityFile of(ClusterIdentityFile file);
    }

    /** Replaces the cluster file durably. If a restore is in progress, this also marks the restore as complete. */
    public synchronized void setClusterFile(ClusterIdentityFile newFile) throws StorageException {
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
            throw new StorageException(path + " may belong to another member by now: this one has closed it");
        }
    }

    /** Updates the cluster file durably and returns the result. */
    public synchronized ClusterIdentityFile change(Change change) throws StorageException {
        ClusterIdentityFile current = file;
        if (current == null) {
            throw new IllegalStateException("an empty directory cannot be changed");
        }
        ClusterIdentityFile changed = change.of(current);
        setClusterFile(changed);
        return changed;
    }

    /** Durably raises the minimum version that a process needs in order to use this directory. */
    public synchronized void raiseFloor(CompatibilityVersion floor) throws StorageException {
        requireOpen();
        ClusterIdentityFile raised = member().withFloor(floor);
        if (disk != null) {
            // Write the cluster file even if the minimum version is unchanged. An earlier process may have written the
            // same version, but crashed before the file was durable.
            raised.write(disk, path);
        }
        file = raised;
    }

    /**
     * Returns the time at which this cluster's last backup was completed, in milliseconds since the Unix epoch, or 0 if
     * none is recorded.
     */
    public long lastBackupMillis() {
        String value = lastBackup.value();
        return value != null && value.matches(Long.toHexString(member().clusterId()) + "-\\d{1,18}")
                ? Long.parseLong(value.substring(value.indexOf('-') + 1))
                : 0;
    }

    /** Durably sets {@link #lastBackupMillis}. Does nothing once the directory is closed. */
    public synchronized void setLastBackupMillis(long millis) throws StorageException {
        if (!closed) {
            lastBackup.set(Long.toHexString(member().clusterId()) + "-" + millis);
        }
    }

    /**
     * Returns whether this member is a learner that joined in order to become a voter, and has not been promoted yet.
     */
    public boolean awaitsVote() {
        return awaitsVote.value() != null;
    }

    /** Durably sets {@link #awaitsVote()}. Does nothing once the directory is closed. */
    public synchronized void setAwaitsVote(boolean awaits) throws StorageException {
        if (!closed) {
            awaitsVote.set(awaits ? "" : null);
        }
    }

    public boolean awaitsCopies() {
        return awaitsCopies.value() != null;
    }

    /**
     * Durably records whether this newly joined host is waiting for the replicas of lost hosts to be replaced; see
     * {@link #awaitsCopies()}. Does nothing once the directory is closed.
     */
    public synchronized void setAwaitsCopies(boolean awaits) throws StorageException {
        if (!closed) {
            awaitsCopies.set(awaits ? "" : null);
        }
    }

    /**
     * Returns whether this member bootstrapped its cluster, alone or with {@code founders}. Such a cluster may turn out
     * to be a duplicate of an existing one.
     */
    public boolean isFounder() {
        return founder.value() != null;
    }

    /**
     * Durably records whether this member bootstrapped its cluster; see {@link #isFounder}. Also clears the
     * cluster ID that {@link #stoppedBy} returns.
     */
    public synchronized void setFounder(boolean isFounder) throws StorageException {
        requireOpen();
        founder.set(isFounder ? "" : null);
    }

    /**
     * Returns the hexadecimal ID of the other cluster that caused this member to stop, or null if there is none. If a
     * member bootstraps a new cluster and an existing cluster then contacts it, the bootstrap was a mistake, and
     * the member stops.
     */
    public @Nullable String stoppedBy() {
        String other = founder.value();
        return other == null || other.isEmpty() ? null : other;
    }

    /**
     * Durably records that this member has stopped because it bootstrapped a new cluster by mistake. The argument
     * identifies the existing cluster, which revealed the mistake by contacting this member.
     */
    public synchronized void setStoppedBy(String clusterId) throws StorageException {
        requireOpen();
        founder.set(clusterId);
    }

    /**
     * Returns the ID (incarnation) that this node has announced for its data directory before becoming a member, or 0
     * if it has announced none. The node must keep this ID after a restart, because other processes may already have
     * bootstrapped a cluster that lists it.
     */
    public long promisedIncarnation() {
        String value = waiting.value();
        return value != null && value.matches("[0-9a-f]{1,16}") ? Long.parseUnsignedLong(value, 16) : 0;
    }

    /**
     * Durably records the directory ID (incarnation) that this node has reported to other processes while waiting to
     * bootstrap or join a cluster; see {@link #promisedIncarnation}.
     *
     * <p>The caller must reset the ID to 0 before the node starts running. If the ID were kept and the directory later
     * lost its other files, the node could rejoin as the same member but with an empty log.
     */
    public synchronized void setPromisedIncarnation(long incarnation) throws StorageException {
        requireOpen();
        waiting.set(incarnation == 0 ? null : Long.toHexString(incarnation));
    }

    /** Returns whether the directory contains the renamed files of a former member. See {@link #setAside}. */
    public boolean holdsFormerMember() throws StorageException {
        return parts != null && parts.formerClusterFile().isPresent();
    }

    /** Returns the cluster file of the member that was last {@linkplain #setAside set aside}, or null. */
    public synchronized @Nullable ClusterIdentityFile formerMember() throws StorageException {
        if (former != null || parts == null || disk == null) {
            return former;
        }
        Path renamed = parts.formerClusterFile().orElse(null);
        return renamed == null ? null : ClusterIdentityFile.readFile(disk, renamed);
    }

    /** Returns whether the directory holds an unfinished restore. */
    public boolean isRestoring() {
        return restoring.value() != null;
    }

    /**
     * Prepares this directory for a restore from a backup. Creates a marker file that shows that a restore is in
     * progress, and deletes any files left by an earlier, unfinished restore. {@link #setClusterFile} removes the
     * marker file.
     *
     * @throws StartException if the directory contains data that is not from an unfinished restore
     */
    public synchronized void beginRestore() throws StartException, StorageException {
        DataSubdirectories stored = Objects.requireNonNull(parts);
        if (!isRestoring() && (file != null || holdsAnyLog() || stored.holdsFiles(snapshots()))) {
            throw new StartException(
                    StartException.Kind.CONTRADICTION,
                    path + " holds a member, or part of its data: restore into an empty directory");
        }
        restoring.set("");
        stored.deleteLogsAndSnapshots();
        new SkippedEntryMarkerFiles(Objects.requireNonNull(disk), path).clear();
    }

    /**
     * Durably adds this startup to the directory's history of startups.
     *
     * @param random the random part of this startup's ID
     * @return the IDs of the latest startups, ending with this one. If the history cannot be written, the list is
     *     empty, and the node can still start on a full or read-only disk
     */
    public List<Long> recordStart(long random) {
        startIds = starts.recordStart(random);
        return startIds;
    }

    /**
     * Returns how long this release had run in this directory before the current start. Returns 0 if the previous start
     * did not record that, because it was one of an older release. Called after {@link #recordStart}.
     */
    public long runMillis() {
        List<Long> ids = startIds;
        String value = runTime.value();
        return value != null
                        && ids.size() > 1
                        && value.matches(Long.toHexString(ids.get(ids.size() - 2)) + "-\\d{1,13}")
                ? Long.parseLong(value.substring(value.indexOf('-') + 1))
                : 0;
    }

    /** Durably sets the next start's {@link #runMillis}. Does nothing once the directory is closed. */
    public synchronized void setRunMillis(long millis) throws StorageException {
        if (!closed && !startIds.isEmpty()) {
            runTime.set(Long.toHexString(startIds.get(startIds.size() - 1)) + "-" + millis);
        }
    }

    /** Returns the result of {@link #recordStart}, or an empty list before that call. */
    public List<Long> startIds() {
        return startIds;
    }

    /**
     * Records that another member knows the ID of this node's latest startup. A member learns that ID when it accepts a
     * connection from this node.
     */
    public void startAdmitted() {
        starts.startAdmitted();
    }

    /** Returns whether this directory contains a snapshot. */
    public boolean holdsSnapshot() throws StorageException {
        return parts != null && parts.holdsSnapshot();
    }

    /** Returns whether the directory has a log of the kind that this node is configured to use. */
    public boolean holdsLog() throws StorageException {
        return parts != null && parts.holdsLog();
    }

    /** Returns whether the directory has a Raft log in any format. */
    public boolean holdsAnyLog() throws StorageException {
        return parts != null && parts.holdsAnyLog();
    }

    /**
     * Renames the files of a former member, so that a new member can start in this directory. Nothing is deleted, and
     * the files stay on their volumes. The cluster file is renamed last, so that an operation that is interrupted by a
     * crash is repeated at the next start.
     */
    public synchronized void setAside(long id) throws StorageException {
        Objects.requireNonNull(parts, "an in-memory member has no files to set aside")
                .setAside(id);
        former = file;
        file = null;
    }

    /**
     * Keeps the directory locked until {@code released} completes. Otherwise a new member could open the directory
     * while a hung state machine can still write to it.
     */
    public synchronized void keepLockedUntil(CompletableFuture<?> released) {
        lastWriter = released;
    }

    /** Unlocks the directory. Waits for a write in progress, so that nothing is written without the lock. */
    @Override
    public synchronized void close() {
        closed = true;
        starts.close();
        DirectoryLocks held = locks;
        if (held == null) {
            return;
        }
        if (!lastWriter.isDone()) {
            LOG.warn("{} stays locked until the state machine returns, or this process ends", path);
        }
        var unused = lastWriter.whenComplete((done, failure) -> held.release());
    }
}
