package dev.coracle.internal.hosts.replicas;

import dev.coracle.DiskStateMachine;
import dev.coracle.InPlaceStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.TemporaryStorageException;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.hosts.backup.RestoredGroupLogWriter;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.hosts.catalogue.RestoreSourceReplica;
import dev.coracle.internal.hosts.directory.GroupTypeSchemaFiles;
import dev.coracle.internal.requests.local.InitialSnapshotMarkerFile;
import dev.coracle.internal.requests.local.MemberStores;
import dev.coracle.internal.state.checkpoint.CheckpointDirectories;
import dev.coracle.internal.state.checkpoint.CheckpointSnapshotStore;
import dev.coracle.internal.state.checkpoint.DiskStateMachineLifecycle;
import dev.coracle.internal.state.checkpoint.InPlaceStateMachineLifecycle;
import dev.coracle.internal.state.directory.CodecSchemaFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.directory.VerifiedLogRangeFile;
import dev.coracle.internal.state.machine.SkippedEntryMarkerFiles;
import dev.coracle.node.Disk;
import dev.coracle.node.KeptState;
import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.shared.HostStorage;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The storage that a host's replicas share: the data directory, the log, and the schema files.
 * Thread-safe.
 */
public final class HostWideReplicaStorage {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /**
     * The extra log space to reserve when writing a few entries. It is an upper bound on the space that their record
     * headers and the hard state take.
     */
    public static final int SLACK_BYTES = 4 << 10;

    private final Disk disk;
    private final DataDirectory directory;
    private final HostStorage storage;
    final GroupTypeSchemaFiles shapes;

    /**
     * Completes when the data directory may be unlocked, because no hung state machine can write to it any more.
     * Guarded by {@code this}.
     */
    private CompletableFuture<?> released = CompletableFuture.completedFuture(VoidResult.DONE);

    /**
     * The storage keys of the replicas whose files a backup is reading. If several backups read one replica, its key
     * appears once for each. This list is the lock for itself and for {@link #dropLater}.
     */
    private final List<Long> kept = new ArrayList<>();

    private final Set<Long> dropLater = new HashSet<>();

    /**
     * Creates the shared storage of a host's replicas.
     *
     * @param shapes the codec schema files, by type name
     */
    public HostWideReplicaStorage(
            Disk disk, DataDirectory directory, HostStorage storage, GroupTypeSchemaFiles shapes) {
        this.disk = disk;
        this.directory = directory;
        this.storage = storage;
        this.shapes = shapes;
    }

    /**
     * Opens a replica's log and snapshot stores. If a group that lost its majority is being recovered from this
     * replica, first prepares the log for that recovery.
     */
    MemberStores open(
            ReplicaMetadata replica,
            @Nullable RestoreSourceReplica seed,
            StateMachine<?, ?> applied,
            StateMachine<?, ?> machine,
            DiskStateMachineLifecycle.MemberServices member)
            throws StorageException {
        long key = replica.key();
        if (applied instanceof InPlaceStateMachine<?, ?> inPlace) {
            InPlaceStateMachineLifecycle lifecycle = new InPlaceStateMachineLifecycle(
                    inPlace,
                    machine,
                    disk,
                    storage.directoryOf(key),
                    directory::startIds,
                    member.snapshotRecords(),
                    member.log());
            return MemberStores.ofStreams(
                    storage.snapshots(key), lifecycle, () -> openLog(replica, seed, lifecycle.kept()));
        }
        MemberStores.LogOpener log = () -> openLog(replica, seed, null);
        return applied instanceof DiskStateMachine<?, ?> onDisk
                ? MemberStores.ofCheckpoints(
                        onDisk, disk, storage.directoryOf(key), storage.snapshotFiles(key), log, member)
                : MemberStores.ofStreams(storage.snapshots(key), machine, log);
    }

    private LogStore openLog(ReplicaMetadata replica, @Nullable RestoreSourceReplica seed, @Nullable KeptState kept)
            throws StorageException {
        if (seed != null && seed.term() > 0 && storage.lastTerm(replica.key()) <= seed.term()) {
            recover(replica, seed);
        }
        return storage.openLog(
                replica.key(), kept == null ? null : kept.snapshot().id());
    }

    /**
     * Prepares the log of the surviving replica from which a group that lost its majority is recovered. Appends entries
     * that make this replica the only member, and marks all entries as committed. This method is safe to run again if a
     * crash interrupts it.
     */
    private void recover(ReplicaMetadata replica, RestoreSourceReplica seed) throws StorageException {
        try (LogStore log = storage.openLog(replica.key())) {
            LogStore.Recovered found = log.recover(0);
            if (found.hardState().term() > seed.term()) {
                // An earlier start has already prepared this log for the recovery. The log's term proves this: only a
                // later election can have raised it above the recovery's term.
                return;
            }
            agreementsOf(replica.key()).beforeRecovery(found.lastIndex());
            List<Entry> entries = RestoredGroupLogWriter.ofRecovery(replica.memberId(), seed.term(), log);
            if (!log.makeRoom(0, entries.stream().mapToLong(Entry::encodedSize).sum() + SLACK_BYTES)) {
                throw new TemporaryStorageException("the log currently has no space for the recovery");
            }
            log.append(0, new HardState(seed.term(), 0, found.lastIndex() + entries.size()), entries);
            log.syncCommit();
        }
    }

    /** Opens a new log for a restore, under a replica ID (key) that has no files yet. */
    public LogStore openNewLog(long key) throws StorageException {
        if (key <= HostStorage.ROOT || storage.keysWithFiles().contains(key)) {
            throw new StorageException("key: " + key + " must be one that has no files");
        }
        return storage.openLog(key);
    }

    /**
     * Returns the snapshot store that belongs to a log opened with {@link #openNewLog}. The store accepts ordinary
     * snapshots, and also checkpoints that are written to it as one byte stream.
     */
    public SnapshotStore newSnapshots(long key) throws StorageException {
        return CheckpointSnapshotStore.forStreams(new CheckpointDirectories(disk, storage.snapshotFiles(key)));
    }

    /** Verifies a replica's log and snapshot, which may take minutes, and returns a description of any damage. */
    public Optional<String> findDamage(long key) {
        CheckpointDirectories checkpoints = new CheckpointDirectories(disk, storage.snapshotsForReading(key));
        // Close the CheckpointDirectories before using it, to make it read-only. A closed instance can still be read
        // but never deletes files, and this verification must not change the disk.
        checkpoints.close();
        try {
            SnapshotMetadata snapshot = storage.verify(key);
            if (snapshot.index() > 0) {
                try (SnapshotStore.Source source =
                        CheckpointSnapshotStore.forStreams(checkpoints).open(0, snapshot.id())) {
                    source.data().transferTo(OutputStream.nullOutputStream());
                }
            }
            return Optional.empty();
        } catch (StorageException | IOException e) {
            // Keep only the first sentence of the error message. The rest is advice that applies only to a standalone
            // member, such as restarting with an empty directory.
            return Optional.of(String.valueOf(e.getMessage()).split("\\. ", 2)[0]);
        }
    }

    CodecSchemaFile schemaFile(String type, long key) {
        return shapes.forReplica(type, storage.directoryOf(key));
    }

    /**
     * Stores the schema of a backup with the log that is being restored from it.
     *
     * @throws IOException if this host's application would misread the backup
     */
    public void acceptRestored(String type, long key, WriterSchema backup) throws IOException {
        String refusal = shapes.refusal(type, backup);
        if (refusal != null) {
            throw new IOException(refusal);
        }
        CodecSchemaFile.writeRestored(disk, storage.directoryOf(key), backup);
    }

    ReplicaLoadingMarkerFile loadingMark(long key) {
        return new ReplicaLoadingMarkerFile(disk, storage.directoryOf(key));
    }

    InitialSnapshotMarkerFile initialSnapshotMarker(long key) {
        return new InitialSnapshotMarkerFile(disk, storage.directoryOf(key));
    }

    SkippedEntryMarkerFiles skipFiles(long key) {
        return new SkippedEntryMarkerFiles(disk, storage.directoryOf(key));
    }

    long lastTerm(long key) {
        try {
            return storage.lastTerm(key);
        } catch (StorageException closed) {
            return 0;
        }
    }

    /**
     * Deletes the files of all replicas whose storage IDs (keys) are not in the given set. This is safe because these
     * IDs are never reused.
     */
    void dropAllBut(Set<Long> listed) throws StorageException {
        for (long key : storage.keysWithFiles()) {
            if (key != HostStorage.ROOT && !listed.contains(key)) {
                drop(key);
            }
        }
    }

    /**
     * Protects a replica's files from deletion until the returned action is run. A call of {@link #drop} in the
     * meantime takes effect only then.
     */
    Runnable keep(long key) {
        synchronized (kept) {
            kept.add(key);
        }
        return () -> {
            boolean due;
            synchronized (kept) {
                kept.remove(Long.valueOf(key));
                due = dropLater.remove(key);
            }
            if (due) {
                drop(key);
            }
        };
    }

    /**
     * Deletes the files of a stopped replica. If a backup is reading the files, the deletion is postponed until the
     * backup has finished with them.
     */
    public void drop(long key) {
        synchronized (kept) {
            if (kept.contains(key)) {
                dropLater.add(key);
                return;
            }
        }
        try {
            storage.drop(key);
        } catch (StorageException e) {
            LOG.warn(
                    "{} cannot be deleted, and the next start tries again: {}",
                    storage.directoryOf(key),
                    e.getMessage());
        }
    }

    /**
     * Returns the commit index and the last index of a replica's log. Both are 0 if the host's storage has been closed.
     */
    HostStorage.Extent extent(long key) {
        try {
            return storage.extent(key);
        } catch (StorageException closed) {
            return HostStorage.Extent.EMPTY;
        }
    }

    synchronized void keepLockedUntil(CompletableFuture<?> filesReleased) {
        released = CompletableFuture.allOf(released, filesReleased);
        directory.keepLockedUntil(released);
    }

    long usableBytes() {
        return directory.usableBytes();
    }

    public VerifiedLogRangeFile agreementsOf(long key) {
        return VerifiedLogRangeFile.ofReplica(disk, storage.directoryOf(key));
    }
}
