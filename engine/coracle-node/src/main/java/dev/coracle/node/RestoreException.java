package dev.coracle.node;

import dev.coracle.raft.SnapshotMetadata;

/** Thrown when the state machine cannot restore a snapshot. The cause is the exception from the state machine. */
public final class RestoreException extends StorageException {
    private static final long serialVersionUID = 1L;

    RestoreException(SnapshotMetadata snapshot, Exception cause) {
        super(
                "the snapshot at index " + snapshot.index() + ", term " + snapshot.term() + " cannot be restored: "
                        + cause
                        + ". Leave the data directory as it is, and start the node with a version of the application that"
                        + " can read the snapshot",
                cause);
    }
}
