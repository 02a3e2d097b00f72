package dev.coracle.internal.directory;

import dev.coracle.DiskStateMachine;
import dev.coracle.LogStoreFactory;
import dev.coracle.StateMachine;
import dev.coracle.World;
import dev.coracle.internal.checkpoint.CheckpointStore;
import dev.coracle.internal.checkpoint.Checkpoints;
import dev.coracle.internal.checkpoint.DiskMachine;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.state.MachineSnapshots;
import dev.coracle.node.LogStore;
import dev.coracle.node.MemoryLogStore;
import dev.coracle.node.MemorySnapshotStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.WalLogStore;
import dev.coracle.wal.WalOptions;

/**
 * A member's snapshot store and log. The log is opened only once the member is allowed to run.
 *
 * @param snapshots as the node reads and writes them
 * @param streams the same as they are sent, received and backed up
 * @param machine what writes and restores them
 * @param ending ends changes of checkpoints, before the directory is unlocked
 */
public record Stores(
        SnapshotStore snapshots, SnapshotStore streams, MachineSnapshots machine, LogOpener log, AutoCloseable ending) {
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

    /**
     * Opens the snapshots, and prepares the log.
     *
     * @param machine takes and restores snapshots, unless the machine of the settings is on disk
     * @param member used only if it is
     */
    public static Stores open(
            Settings<?, ?, ?> settings,
            World world,
            DataDirectory directory,
            StateMachine<?, ?> machine,
            DiskMachine.Surroundings member)
            throws StorageException {
        if (settings.inMemory) {
            MemorySnapshotStore snapshots = new MemorySnapshotStore();
            long bytes = MEMORY_CAPACITY_FACTOR * (Math.min(settings.snapshotBytes, MAX_BYTES) + IN_FLIGHT_BYTES);
            return ofStreams(snapshots, machine, () -> new MemoryLogStore(snapshots, bytes));
        }
        FileSnapshotStore snapshots = FileSnapshotStore.open(world.disk(), directory.snapshots(), GROUP);
        LogOpener log = logOpener(settings, world, directory, snapshots);
        if (!(settings.applied instanceof DiskStateMachine<?, ?> onDisk)) {
            return ofStreams(snapshots, machine, log);
        }
        Checkpoints checkpoints = new Checkpoints(world.disk(), snapshots);
        DiskMachine diskMachine = new DiskMachine(onDisk, world.disk(), directory.path(), checkpoints, member);
        return new Stores(
                CheckpointStore.forNode(checkpoints),
                CheckpointStore.forStreams(checkpoints, member.worker()::execute),
                diskMachine,
                () -> {
                    LogStore opened = log.open();
                    // Not before: a start that is refused for a missing .snap file must leave its checkpoint.
                    checkpoints.sweep();
                    return opened;
                },
                checkpoints);
    }

    private static Stores ofStreams(SnapshotStore snapshots, StateMachine<?, ?> machine, LogOpener log) {
        return new Stores(snapshots, snapshots, MachineSnapshots.ofStreams(machine), log, () -> {});
    }

    private static LogOpener logOpener(
            Settings<?, ?, ?> settings, World world, DataDirectory directory, FileSnapshotStore snapshots) {
        LogStoreFactory factory = settings.logStore;
        if (factory == null) {
            WalOptions options = WalOptions.DEFAULTS
                    .withSegmentBytes(settings.segmentBytes)
                    .withObserver(settings.storageObserver, world.clock());
            return () -> WalLogStore.open(world.disk(), directory.log(), snapshots, options);
        }
        return () -> {
            LogStore log = factory.open(directory.log(), snapshots);
            snapshots.deleteTemporaries();
            return log;
        };
    }

    /** Deletes all snapshots, with their checkpoints. */
    public void deleteSnapshots() throws StorageException {
        for (EntryId id : snapshots.list(GROUP)) {
            snapshots.delete(GROUP, id);
        }
    }

    public SnapshotStore.Source openSnapshot(SnapshotMetadata snapshot) throws StorageException {
        return streams.open(GROUP, snapshot.id());
    }
}
