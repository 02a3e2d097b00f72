package dev.coracle.wal.shared;

import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A private copy of a group's log at one index of the journal, as a summary stores it.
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
     * Returns an image without the committed entries up to the given index; this image must not be used afterward. The
     * records that made those entries obsolete are in the journal before the summary is recorded.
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
