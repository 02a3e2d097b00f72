package dev.coracle.internal.hosts.replicas;

import dev.coracle.DiskStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.internal.backup.Refounding;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.catalogue.Seed;
import dev.coracle.internal.checkpoint.CheckpointStore;
import dev.coracle.internal.checkpoint.Checkpoints;
import dev.coracle.internal.checkpoint.DiskMachine;
import dev.coracle.internal.directory.AgreementFile;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.directory.ShapeFile;
import dev.coracle.internal.local.Stores;
import dev.coracle.internal.state.SkipFiles;
import dev.coracle.node.Disk;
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
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the replicas of a host share on disk: the directory, the log, and a {@link ShapeFile} for each type. Thread-safe. */
public final class HostFiles {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    /** More than the log adds to a few entries and their hard state. */
    public static final int SLACK_BYTES = 4 << 10;

    private final Disk disk;
    private final DataDirectory directory;
    private final HostStorage storage;
    private final Map<String, ShapeFile> shapes;

    /** Completes when no machine that has hung can write to the directory any more. Guarded by this. */
    private CompletableFuture<?> released = CompletableFuture.completedFuture(Done.DONE);

    /** A key for each part of a backup that is being read. Guarded by itself, like {@link #dropLater}. */
    private final List<Long> kept = new ArrayList<>();

    private final Set<Long> dropLater = new HashSet<>();

    /** @param shapes by the name of the type */
    public HostFiles(Disk disk, DataDirectory directory, HostStorage storage, Map<String, ShapeFile> shapes) {
        this.disk = disk;
        this.directory = directory;
        this.storage = storage;
        this.shapes = shapes;
    }

    /** Opens a replica's stores. With a seed, its log is made that of a recovered group first, unless it is. */
    Stores open(
            ReplicaRow replica,
            @Nullable Seed seed,
            StateMachine<?, ?> applied,
            StateMachine<?, ?> machine,
            DiskMachine.Surroundings member)
            throws StorageException {
        long key = replica.key();
        Stores.LogOpener log = () -> {
            if (seed != null && seed.term() > 0 && storage.lastTerm(key) <= seed.term()) {
                recover(replica, seed);
            }
            return storage.openLog(key);
        };
        return applied instanceof DiskStateMachine<?, ?> onDisk
                ? Stores.ofCheckpoints(onDisk, disk, storage.directoryOf(key), storage.snapshotFiles(key), log, member)
                : Stores.ofStreams(storage.snapshots(key), machine, log);
    }

    /** Commits all that a survivor's log holds, and its becoming the only member. A crash may keep any part of that. */
    private void recover(ReplicaRow replica, Seed seed) throws StorageException {
        try (LogStore log = storage.openLog(replica.key())) {
            LogStore.Recovered found = log.recover(0);
            if (found.hardState().term() > seed.term()) {
                // The replica has campaigned since, so all of this is durable.
                return;
            }
            agreementsOf(replica.key()).beforeRecovery(found.lastIndex());
            List<Entry> entries = Refounding.ofRecovery(replica.memberId(), seed.term(), log);
            if (!log.makeRoom(0, entries.stream().mapToLong(Entry::encodedSize).sum() + SLACK_BYTES)) {
                throw new StorageException("the log has no room for the recovery at present") {
                    private static final long serialVersionUID = 1L;

                    @Override
                    public boolean isTemporary() {
                        return true;
                    }
                };
            }
            log.append(0, new HardState(seed.term(), 0, found.lastIndex() + entries.size()), entries);
            log.syncCommit();
        }
    }

    /** Opens the log of a key that has none yet, for a restore. */
    public LogStore openNewLog(long key) throws StorageException {
        if (key <= HostStorage.ROOT || storage.keysWithFiles().contains(key)) {
            throw new StorageException("key: " + key + " must be one that has no files");
        }
        return storage.openLog(key);
    }

    /** The snapshots that belong to a log from {@link #openNewLog}. The store also accepts the stream of a checkpoint. */
    public SnapshotStore newSnapshots(long key) throws StorageException {
        return CheckpointStore.forStreams(new Checkpoints(disk, storage.snapshotFiles(key)));
    }

    /** Reads all that a replica would start from, which may take minutes, and describes a fault. */
    public Optional<String> findDamage(long key) {
        Checkpoints checkpoints = new Checkpoints(disk, storage.snapshotsForReading(key));
        // Once it is closed, it deletes nothing.
        checkpoints.close();
        try {
            SnapshotMetadata snapshot = storage.verify(key);
            if (snapshot.index() > 0) {
                try (SnapshotStore.Source source =
                        CheckpointStore.forStreams(checkpoints).open(0, snapshot.id())) {
                    source.data().transferTo(OutputStream.nullOutputStream());
                }
            }
            return Optional.empty();
        } catch (StorageException | IOException e) {
            // What follows the first sentence is advice for a single member, such as to begin with an empty directory.
            return Optional.of(String.valueOf(e.getMessage()).split("\\. ", 2)[0]);
        }
    }

    LoadingMark loadingMark(long key) {
        return new LoadingMark(disk, storage.directoryOf(key));
    }

    SkipFiles skipFiles(long key) {
        return new SkipFiles(disk, storage.directoryOf(key));
    }

    long lastTerm(long key) {
        try {
            return storage.lastTerm(key);
        } catch (StorageException closed) {
            return 0;
        }
    }

    /** Records the types of the codecs. Called before the first replica starts. */
    void storeShapes() {
        shapes.values().forEach(ShapeFile::store);
    }

    void onUndecodableData(String type) {
        Objects.requireNonNull(shapes.get(type)).onUndecodableData();
    }

    /** Deletes the replicas that are not listed. Their keys are never used again. */
    void dropAllBut(Set<Long> listed) throws StorageException {
        for (long key : storage.keysWithFiles()) {
            if (key != HostStorage.ROOT && !listed.contains(key)) {
                drop(key);
            }
        }
    }

    /** Delays the {@link #drop} of a replica until the result is run. */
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

    /** Deletes a replica that has stopped. */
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

    /** How far a replica's log reaches; empty once the host has stopped. */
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

    public AgreementFile agreementsOf(long key) {
        return AgreementFile.ofReplica(disk, storage.directoryOf(key));
    }
}
