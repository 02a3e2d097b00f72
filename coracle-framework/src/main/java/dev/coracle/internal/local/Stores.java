package dev.coracle.internal.local;

import dev.coracle.internal.state.MachineSnapshots;
import dev.coracle.internal.state.MemberTable;
import dev.coracle.internal.state.SnapshotHead;
import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;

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

    /** The number by which the node addresses its stores. */
    public static final long GROUP = 0;

    /** Deletes the snapshots whose member table has this member and incarnation, with their checkpoints. */
    public void deleteSnapshotsNaming(long member, long incarnation) throws StorageException {
        for (EntryId id : snapshots.list(GROUP)) {
            if (names(id, member, incarnation)) {
                snapshots.delete(GROUP, id);
            }
        }
    }

    private boolean names(EntryId snapshot, long member, long incarnation) {
        try (SnapshotStore.Source source = snapshots.open(GROUP, snapshot)) {
            MemberTable.Details details =
                    SnapshotHead.read(source.data()).table().member(member);
            return details != null && details.incarnation() == incarnation;
        } catch (IOException | StorageException e) {
            // The snapshot is damaged or has no header, so its origin is unknown.
            return false;
        }
    }

    public SnapshotStore.Source openSnapshot(SnapshotMetadata snapshot) throws StorageException {
        return streams.open(GROUP, snapshot.id());
    }
}
