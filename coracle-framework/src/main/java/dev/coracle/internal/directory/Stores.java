package dev.coracle.internal.directory;

import dev.coracle.LogStoreFactory;
import dev.coracle.World;
import dev.coracle.internal.settings.Settings;
import dev.coracle.node.LogStore;
import dev.coracle.node.MemoryLogStore;
import dev.coracle.node.MemorySnapshotStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.WalLogStore;
import dev.coracle.wal.WalOptions;

/** A member's snapshot store and log. The log is opened only once the member is allowed to run. */
public record Stores(SnapshotStore snapshots, LogOpener log) {
    /** Opens the log. Called once. */
    public interface LogOpener {
        LogStore open() throws StorageException;
    }

    private static final long GROUP = 0;

    /** The capacity of an in-memory log, as a multiple of the size that the node retains. */
    private static final int MEMORY_CAPACITY_FACTOR = 4;

    /** The allowance for entries in flight, which is added to the retained size. */
    private static final long IN_FLIGHT_BYTES = 64 << 20;

    private static final long MAX_BYTES = 1L << 50;

    public static Stores open(Settings<?, ?, ?> settings, World world, DataDirectory directory)
            throws StorageException {
        if (settings.inMemory) {
            MemorySnapshotStore snapshots = new MemorySnapshotStore();
            long bytes = MEMORY_CAPACITY_FACTOR * (Math.min(settings.snapshotBytes, MAX_BYTES) + IN_FLIGHT_BYTES);
            return new Stores(snapshots, () -> new MemoryLogStore(snapshots, bytes));
        }
        FileSnapshotStore snapshots = FileSnapshotStore.open(world.disk(), directory.snapshots(), GROUP);
        LogStoreFactory factory = settings.logStore;
        if (factory == null) {
            WalOptions options = WalOptions.DEFAULTS
                    .withSegmentBytes(settings.segmentBytes)
                    .withObserver(settings.storageObserver, world.clock());
            return new Stores(snapshots, () -> WalLogStore.open(world.disk(), directory.log(), snapshots, options));
        }
        return new Stores(snapshots, () -> {
            LogStore log = factory.open(directory.log(), snapshots);
            snapshots.deleteTemporaries();
            return log;
        });
    }

    public SnapshotStore.Source openSnapshot(SnapshotMetadata snapshot) throws StorageException {
        return snapshots.open(GROUP, snapshot.id());
    }
}
