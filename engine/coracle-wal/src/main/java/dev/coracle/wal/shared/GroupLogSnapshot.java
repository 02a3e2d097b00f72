package dev.coracle.wal.shared;

import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A point-in-time copy of one Raft group's log, as stored in the shared journal's snapshot.
 *
 * @param snapshots the metadata of the group's own snapshots, in ascending index order
 * @param received a snapshot from the group's leader that is not committed yet, or null
 */
record GroupLogSnapshot(
        long key,
        HardState state,
        List<SnapshotMetadata> snapshots,
        GroupLogEntries chain,
        @Nullable Received received) {
    /**
     * Returns a copy of this log without the committed entries up to the given index. This instance must not be used
     * afterward.
     *
     * <p>The group may have discarded those entries only after this copy was taken. Omitting them is still safe: the
     * records that made them obsolete are synced to the shared journal before this copy takes effect.
     */
    GroupLogSnapshot releasedUpTo(long index) {
        long base = Math.min(index, state.commit());
        if (base <= chain.baseIndex()) {
            return this;
        }
        chain.release(base);
        List<SnapshotMetadata> kept =
                snapshots.stream().filter(snapshot -> snapshot.index() >= base).toList();
        return new GroupLogSnapshot(key, state, kept, chain, received);
    }

    /**
     * A snapshot received from the leader, and the entries after it. They replace the log once the stored commit index
     * reaches the snapshot's index.
     */
    record Received(SnapshotMetadata snapshot, GroupLogEntries chain) {
        Received copy() {
            return new Received(snapshot, chain.copy());
        }
    }
}
