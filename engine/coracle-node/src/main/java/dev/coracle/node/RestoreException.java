package dev.coracle.node;

import dev.coracle.node.text.LogText;
import dev.coracle.raft.SnapshotMetadata;
import java.util.Objects;
import java.util.stream.Stream;

/** Thrown when the state machine cannot restore a snapshot. The cause is the exception from the state machine. */
public final class RestoreException extends StorageException {
    private static final long serialVersionUID = 1L;

    /** Returns the exception for a failed restore, which is of this class unless the disk is full. */
    static StorageException of(SnapshotMetadata snapshot, Exception failure) {
        return Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(10) // The causes could form a cycle.
                .filter(cause -> LogText.saysDiskIsFull(cause.toString()))
                .findFirst()
                .map(cause -> new StorageException(
                        "the snapshot at index " + snapshot.index() + " cannot be restored: " + cause
                                + ". Free some disk space, and restart the member",
                        failure))
                .orElseGet(() -> new RestoreException(snapshot, failure));
    }

    private RestoreException(SnapshotMetadata snapshot, Exception cause) {
        super(
                "the snapshot at index " + snapshot.index() + ", term " + snapshot.term() + " cannot be restored: "
                        + cause
                        + ". Leave the data directory as it is, and start the node with a version of the application that"
                        + " can read the snapshot",
                cause);
    }
}
