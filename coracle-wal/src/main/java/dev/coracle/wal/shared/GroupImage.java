package dev.coracle.wal.shared;

import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A point-in-time copy of a group's log, as stored in a summary (the shared journal's snapshot).
 *
 * @param snapshots the snapshot records, by ascending index
 * @param received a leader's snapshot that is not committed yet, or null
 */
record GroupImage(
        long key,
        HardState state,
        List<SnapshotMetadata> snapshots,
        EntryChain chain,
        @Nullable Received received) {
    /**
     * Returns a copy without the committed entries up to the given index; this instance must not be used afterward.
     * This is safe because the records that made those entries obsolete reach the journal before the summary is
     * recorded.
     */
    GroupImage releasedUpTo(long index) {
        long base = Math.min(index, state.commit());
        if (base <= chain.baseIndex()) {
            return this;
        }
        chain.release(base);
        List<SnapshotMetadata> kept =
                snapshots.stream().filter(snapshot -> snapshot.index() >= base).toList();
        return new GroupImage(key, state, kept, chain, received);
    }

    /**
     * A snapshot received from the leader, and the entries after it. They replace the log when a hard state commits the
     * snapshot.
     */
    record Received(SnapshotMetadata snapshot, EntryChain chain) {
        Received copy() {
            return new Received(snapshot, chain.copy());
        }
    }
}
