package dev.coracle.internal.hosted;

import dev.coracle.DiskStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.checkpoint.DiskMachine;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.directory.ShapeFile;
import dev.coracle.internal.local.Stores;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import dev.coracle.wal.shared.HostStorage;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the replicas of a host share on disk: the directory, the log, and a {@link ShapeFile} for each type. Thread-safe. */
public final class HostFiles {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private final Disk disk;
    private final DataDirectory directory;
    private final HostStorage storage;
    private final Map<String, ShapeFile> shapes;

    /** Completes when no machine that has hung can write to the directory any more. Guarded by this. */
    private CompletableFuture<?> released = CompletableFuture.completedFuture(Done.DONE);

    /** @param shapes by the name of the type */
    public HostFiles(Disk disk, DataDirectory directory, HostStorage storage, Map<String, ShapeFile> shapes) {
        this.disk = disk;
        this.directory = directory;
        this.storage = storage;
        this.shapes = shapes;
    }

    Stores open(long key, StateMachine<?, ?> applied, StateMachine<?, ?> machine, DiskMachine.Surroundings member)
            throws StorageException {
        Stores.LogOpener log = () -> storage.openLog(key);
        return applied instanceof DiskStateMachine<?, ?> onDisk
                ? Stores.ofCheckpoints(onDisk, disk, storage.directoryOf(key), storage.snapshotFiles(key), log, member)
                : Stores.ofStreams(storage.snapshots(key), machine, log);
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

    /** Deletes a replica that has stopped. */
    void drop(long key) {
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
}
