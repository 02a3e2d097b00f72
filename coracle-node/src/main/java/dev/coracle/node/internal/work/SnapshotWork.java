package dev.coracle.node.internal.work;

import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What the loop asks of the snapshot writer. */
public sealed interface SnapshotWork {
    /** Write a pinned state. */
    record Write(PinnedState pinned) implements SnapshotWork {}

    /** Read a recorded snapshot to its end. */
    record Verify(SnapshotMetadata snapshot) implements SnapshotWork {}

    /**
     * Delete snapshots.
     *
     * @param unrecorded are deleted
     * @param newest if not null, what is older than the snapshots that are kept up to this one is deleted
     * @param wanted if not null, the result tells whether this one is there
     */
    record Clean(
            List<EntryId> unrecorded,
            @Nullable EntryId newest,
            @Nullable EntryId wanted) implements SnapshotWork {}

    /** What comes back to the loop. */
    sealed interface Result {}

    /** The end of a cleaning, and whether it has found the wanted snapshot. */
    record Cleaned(boolean found) implements Result {}

    /** The end of writing or verifying a snapshot. */
    sealed interface Outcome extends Result {
        SnapshotMetadata snapshot();
    }

    /** Whether a recorded snapshot could be read. */
    record Verified(SnapshotMetadata snapshot, boolean readable) implements Outcome {}

    /**
     * How writing ended.
     *
     * @param bytes what its data and its copied files took
     * @param failure why there is no snapshot, or null if it is durable
     */
    record Written(
            SnapshotMetadata snapshot, long bytes, @Nullable String failure) implements Outcome {}
}
