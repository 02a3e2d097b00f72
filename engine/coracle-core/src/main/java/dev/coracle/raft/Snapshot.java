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
        return new Snapshot(metadata, Bytes.ABSENT);
    }

    /**
     * Returns whether the application's state travels with this snapshot. It does not in a snapshot from {@link #of},
     * or in one that Coracle's transports have received.
     */
    @SuppressWarnings("ReferenceEquality") // The marker equals an empty state.
    public boolean hasData() {
        return data != Bytes.ABSENT;
    }

    /**
     * Returns the application's state.
     *
     * @throws IllegalStateException if the state is stored separately; see {@link #hasData}
     */
    @Override
    public Bytes data() {
        if (!hasData()) {
            throw new IllegalStateException("the data of the snapshot at index " + index()
                    + " is stored separately; read it with SnapshotStore.open(group, snapshot.metadata().id())");
        }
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
