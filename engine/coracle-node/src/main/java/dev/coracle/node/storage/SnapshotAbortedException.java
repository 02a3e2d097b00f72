package dev.coracle.node.storage;

import java.io.IOException;

/** Signals that the writing of a snapshot was ended on purpose, which is not a failure. */
public final class SnapshotAbortedException extends IOException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception. */
    public SnapshotAbortedException() {
        super("the state machine was closed for a shutdown or to install the leader's snapshot");
    }
}
