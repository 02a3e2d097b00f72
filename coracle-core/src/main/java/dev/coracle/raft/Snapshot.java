package dev.coracle.raft;

/**
 * A snapshot as the Raft core sees it (§7). It may consist of metadata only, because Coracle stores and transfers the
 * state machine's data outside the Raft core. The metadata then identifies that data.
 *
 * @param metadata the index, term and configuration of the last entry that the snapshot covers
 * @param data the application's state, if it travels in the message. <strong>It is empty in a snapshot that one of
 *     Coracle's transports has received</strong>, so restoring from it would silently lose the state. Read the data
 *     with {@code SnapshotStore.open(group, metadata.id())} instead
 */
public record Snapshot(SnapshotMetadata metadata, Bytes data) {
    /** The value that stands for no snapshot. */
    public static final Snapshot EMPTY = new Snapshot(SnapshotMetadata.EMPTY, Bytes.EMPTY);

    /** Returns a snapshot with the given metadata and no data, for data that is stored separately. */
    public static Snapshot of(SnapshotMetadata metadata) {
        return new Snapshot(metadata, Bytes.EMPTY);
    }

    /** Returns true if this value stands for no snapshot, that is, if its index is 0. */
    public boolean isEmpty() {
        return metadata.index() == 0;
    }

    /** Returns the index of the last log entry that this snapshot covers. */
    public long index() {
        return metadata.index();
    }

    /** Returns the term of the last log entry that this snapshot covers. */
    public long term() {
        return metadata.term();
    }
}
