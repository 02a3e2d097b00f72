package dev.coracle.rocksdb;

import dev.coracle.node.LogStore.Recovered;
import dev.coracle.node.TermIndex;
import dev.coracle.raft.HardState;
import org.jspecify.annotations.Nullable;

/** The in-memory state of one group's log. Only the writing thread uses it, except for {@link #readableHistory}. */
final class Group {
    /**
     * A sequence of consecutive log entries.
     *
     * @param number identifies the sequence in the keys of its entries
     * @param terms the terms of the entries, starting with the entry that precedes the first
     */
    record History(long number, TermIndex terms) {}

    final long id;

    HardState state;
    History history;

    /** The entries that a received snapshot will replace once it is committed, or null. */
    @Nullable
    History interrupted;

    /** The index of the newest snapshot record. */
    long snapshotIndex;

    // The snapshot index and commit index as of the last sync.
    long durableSnapshotIndex;
    long durableCommit;

    /** The number of the history that has been written to the database, which readers use. */
    volatile long readableHistory;

    /** The state that was recovered on opening, until the caller has fetched it. */
    @Nullable
    Recovered recovered;

    Group(long id, HardState state, History history, long snapshotIndex) {
        this.id = id;
        this.state = state;
        this.history = history;
        this.snapshotIndex = snapshotIndex;
        this.durableSnapshotIndex = snapshotIndex;
        this.durableCommit = state.commit();
        this.readableHistory = history.number;
    }

    /** Records that the pending batch was written, and that it is durable if {@code synced} is true. */
    void written(boolean synced) {
        readableHistory = history.number;
        if (synced) {
            durableCommit = state.commit();
            durableSnapshotIndex = snapshotIndex;
        }
    }
}
