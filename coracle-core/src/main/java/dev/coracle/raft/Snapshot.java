package dev.coracle.raft;

/**
 * A snapshot as the Raft core sees it (§7). It may consist of metadata only, because Coracle stores and transfers the
 * state machine's data outside the Raft core. The metadata then identifies that data.
 */
public record Snapshot(SnapshotMetadata metadata, Bytes data) {
    /** The value that stands for no snapshot. */
    public static final Snapshot EMPTY = new Snapshot(SnapshotMetadata.EMPTY, Bytes.EMPTY);

    /** Returns a snapshot with the given metadata and no data, for data that is stored separately. */
    public static Snapshot of(SnapshotMetadata metadata) {
        return new Snapshot(metadata, Bytes.EMPTY);
    }

    /**
     * Returns the application's state, if it travels with the snapshot. <strong>The data is empty in a snapshot that one
     * of Coracle's transports has received</strong>, so restoring from it silently loses the state. Read the data with
     * {@code SnapshotStore.open(group, metadata().id())} instead.
     */
    @Override
    public Bytes data() {
        return data;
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
