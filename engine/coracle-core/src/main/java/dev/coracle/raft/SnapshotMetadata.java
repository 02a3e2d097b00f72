package dev.coracle.raft;

/**
 * The position of a snapshot in the log: the index and term of the last entry that it covers, and the cluster
 * configuration at that entry.
 */
public record SnapshotMetadata(long index, long term, ConfState confState) {
    /** The metadata that stands for no snapshot. */
    public static final SnapshotMetadata EMPTY = new SnapshotMetadata(0, 0, ConfState.EMPTY);

    /** Returns the term and index of the last log entry that the snapshot covers. */
    public EntryId id() {
        return new EntryId(term, index);
    }
}
