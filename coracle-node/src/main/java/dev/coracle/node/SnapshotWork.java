package dev.coracle.node;

import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import org.jspecify.annotations.Nullable;

/** What the loop asks of the snapshot writer. */
sealed interface SnapshotWork {
    /** Write a pinned state. */
    record Write(PinnedState pinned) implements SnapshotWork {}

    /** Read a recorded snapshot to its end. */
    record Verify(SnapshotMetadata snapshot) implements SnapshotWork {}

    /** Delete what is older than the snapshots that are kept. */
    record Purge(EntryId newest) implements SnapshotWork {}

    /** What comes back to the loop. */
    sealed interface Result {
        SnapshotMetadata snapshot();
    }

    /** Whether a recorded snapshot could be read. */
    record Verified(SnapshotMetadata snapshot, boolean readable) implements Result {}

    /**
     * How writing ended.
     *
     * @param bytes what its data and its copied files took
     * @param failure why there is no snapshot, or null if it is durable
     */
    record Written(
            SnapshotMetadata snapshot, long bytes, @Nullable String failure) implements Result {}
}
