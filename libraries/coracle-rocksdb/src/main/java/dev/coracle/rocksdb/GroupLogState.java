package dev.coracle.rocksdb;

import dev.coracle.node.LogStore.Recovered;
import dev.coracle.node.storage.TermIndex;
import dev.coracle.raft.HardState;
import org.jspecify.annotations.Nullable;

/** The in-memory state of one group's log. Only the writing thread uses it, except for {@link #readableHistory}. */
final class GroupLogState {
    /**
     * A sequence of consecutive log entries of one group. Installing a snapshot from the leader starts a new sequence.
     *
     * @param number the sequence's ID, which is part of the database key of each of its entries
     * @param terms the terms of the entries, starting with the entry that precedes the first
     */
    record History(long number, TermIndex terms) {}

    final long id;

    HardState state;
    History history;

    /**
     * The log entries that a snapshot from the leader is replacing, or null if there is no such snapshot. They are kept
     * until the snapshot is committed, because recovery from a crash before then must return to them.
     */
    @Nullable
    History interrupted;

    /** The log index of the newest snapshot that has been recorded in this group's log. */
    long snapshotIndex;

    // The snapshot index and the commit index as of the last sync.
    long durableSnapshotIndex;
    long durableCommit;

    /**
     * The ID of the entry sequence ({@code History}) that other threads read from. When a snapshot from the leader
     * starts a new sequence, this field changes only after that sequence has been written to the database.
     */
    volatile long readableHistory;

    /** The group's state as recovered when the database was opened. Null once it has been returned to the caller. */
    @Nullable
    Recovered recovered;

    GroupLogState(long id, HardState state, History history, long snapshotIndex) {
        this.id = id;
        this.state = state;
        this.history = history;
        this.snapshotIndex = snapshotIndex;
        this.durableSnapshotIndex = snapshotIndex;
        this.durableCommit = state.commit();
        this.readableHistory = history.number;
    }

    /**
     * Records that this group's pending changes were written to the database, and are durable if {@code synced} is
     * true.
     */
    void written(boolean synced) {
        readableHistory = history.number;
        if (synced) {
            durableCommit = state.commit();
            durableSnapshotIndex = snapshotIndex;
        }
    }
}
