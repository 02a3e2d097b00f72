package dev.coracle.node.internal.work;

import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A work item that the event loop sends to the snapshot writer. */
public sealed interface SnapshotWriterTask {
    /** Tells the snapshot writer to store a captured view of the state machine as a snapshot. */
    record Write(CapturedSnapshotState pinned) implements SnapshotWriterTask {}

    /** Tells the snapshot writer to check that a stored snapshot can be read to its end. */
    record Verify(SnapshotMetadata snapshot) implements SnapshotWriterTask {}

    /**
     * Tells the snapshot writer to delete snapshots.
     *
     * @param unrecorded snapshots to delete because they were stored but never used
     * @param newest the newest snapshot, which is passed to {@code SnapshotStore.purge} to delete old snapshots; null
     *     to keep the old snapshots
     * @param wanted a snapshot that the node is about to install, or null. The {@link Cleaned} result tells whether
     *     this snapshot still exists after the deletions
     */
    record Clean(
            List<EntryId> unrecorded,
            @Nullable EntryId newest,
            @Nullable EntryId wanted) implements SnapshotWriterTask {}

    /** A result that the snapshot writer sends back to the event loop. */
    sealed interface Result {}

    /**
     * The result of deleting snapshots in a {@link Clean} task. {@code found} tells whether the snapshot that the node
     * is about to install ({@code Clean.wanted}) still exists.
     */
    record Cleaned(boolean found) implements Result {}

    /** The result of writing or verifying a snapshot. */
    sealed interface Outcome extends Result {
        SnapshotMetadata snapshot();
    }

    /** The result of a {@link Verify}. {@code readable} tells whether the snapshot could be read. */
    record Verified(SnapshotMetadata snapshot, boolean readable) implements Outcome {}

    /**
     * The result of a {@link Write}.
     *
     * @param bytes the size of the snapshot's data and copied files
     * @param failure why the snapshot could not be written, or null if it is durable
     */
    record Written(
            SnapshotMetadata snapshot, long bytes, @Nullable String failure) implements Outcome {}
}
