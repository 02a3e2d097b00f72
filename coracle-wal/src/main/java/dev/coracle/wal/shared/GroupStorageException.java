package dev.coracle.wal.shared;

import dev.coracle.node.StorageException;

/** A failure of one group's files. That group must stop; the store and its other groups can still be used. */
public final class GroupStorageException extends StorageException {
    private static final long serialVersionUID = 1L;

    private final long group;

    GroupStorageException(long group, String problem, Throwable cause) {
        super(
                "the replica with key " + group + " cannot use its log: " + problem + ". Repair the"
                        + " disk or restore the file and start the group again, or replace this host under a new id",
                cause);
        this.group = group;
    }

    /** Returns the key of the group that failed. */
    public long group() {
        return group;
    }
}
