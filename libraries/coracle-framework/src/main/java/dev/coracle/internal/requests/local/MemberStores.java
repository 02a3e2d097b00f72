package dev.coracle.internal.requests.local;

import dev.coracle.DiskStateMachine;
import dev.coracle.StateMachine;
import dev.coracle.internal.state.checkpoint.CheckpointDirectories;
import dev.coracle.internal.state.checkpoint.CheckpointSnapshotStore;
import dev.coracle.internal.state.checkpoint.DiskStateMachineLifecycle;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.SnapshotHeader;
import dev.coracle.internal.state.machine.StateMachineSnapshotter;
import dev.coracle.node.Disk;
import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.FileSnapshotStore;
import java.io.IOException;
import java.nio.file.Path;

/**
 * A member's snapshot store and log. The log is opened only once the member is allowed to run.
 *
 * @param snapshots the snapshot store that the Raft node reads and writes
 * @param streams a view of that store in which each snapshot is one self-contained stream, for transfers and backups
 * @param machine writes and restores the state machine's snapshots
 * @param ending closing this handle prevents further changes to the checkpoint files. Close it before unlocking the
 *     data directory
 */
public record MemberStores(
        SnapshotStore snapshots,
        SnapshotStore streams,
        StateMachineSnapshotter machine,
        LogOpener log,
        AutoCloseable ending) {
    /** Opens the log. Called once. */
    public interface LogOpener {
        LogStore open() throws StorageException;
    }

    /** The Raft group ID that the node passes to its log store and snapshot store. It is the same for every node. */
    public static final long GROUP = 0;

    /** Returns the stores for a state machine that keeps its state on the heap. */
    public static MemberStores ofStreams(SnapshotStore snapshots, StateMachine<?, ?> machine, LogOpener log) {
        return ofStreams(snapshots, StateMachineSnapshotter.ofStreams(machine), log);
    }

    /** Returns the stores for a state machine whose snapshots are streams. */
    public static MemberStores ofStreams(SnapshotStore snapshots, StateMachineSnapshotter machine, LogOpener log) {
        return new MemberStores(snapshots, snapshots, machine, log, () -> {});
    }

    /** Returns the stores for a disk-based state machine whose files are under {@code directory}. */
    public static MemberStores ofCheckpoints(
            DiskStateMachine<?, ?> machine,
            Disk disk,
            Path directory,
            FileSnapshotStore snapshots,
            LogOpener log,
            DiskStateMachineLifecycle.MemberServices member)
            throws StorageException {
        CheckpointDirectories checkpoints = new CheckpointDirectories(disk, snapshots);
        DiskStateMachineLifecycle diskMachine =
                new DiskStateMachineLifecycle(machine, disk, directory, checkpoints, member);
        return new MemberStores(
                CheckpointSnapshotStore.forNode(checkpoints),
                CheckpointSnapshotStore.forStreams(checkpoints, member.worker()::execute),
                diskMachine,
                () -> {
                    LogStore opened = log.open();
                    // Delete unused checkpoints only after the log has opened successfully. A checkpoint also looks
                    // unused if its .snap file is missing, but then opening the log may fail, and the checkpoint must
                    // be kept.
                    checkpoints.sweep();
                    return opened;
                },
                checkpoints);
    }

    /**
     * Deletes every snapshot whose member table lists the given member ID with the given incarnation (data directory
     * ID). The checkpoints of those snapshots are deleted too.
     */
    public void deleteSnapshotsNaming(long member, long incarnation) throws StorageException {
        for (EntryId id : snapshots.list(GROUP)) {
            if (names(id, member, incarnation)) {
                snapshots.delete(GROUP, id);
            }
        }
    }

    /** Deletes all snapshots and their checkpoints. */
    public void deleteSnapshots() throws StorageException {
        for (EntryId id : snapshots.list(GROUP)) {
            snapshots.delete(GROUP, id);
        }
    }

    private boolean names(EntryId snapshot, long member, long incarnation) {
        try (SnapshotStore.Source source = snapshots.open(GROUP, snapshot)) {
            MemberTable.Details details =
                    SnapshotHeader.read(source.data()).table().member(member);
            return details != null && details.incarnation() == incarnation;
        } catch (IOException | StorageException e) {
            // Treat a corrupt or headerless snapshot as one that does not list the member.
            return false;
        }
    }

    public SnapshotStore.Source openSnapshot(SnapshotMetadata snapshot) throws StorageException {
        return streams.open(GROUP, snapshot.id());
    }
}
