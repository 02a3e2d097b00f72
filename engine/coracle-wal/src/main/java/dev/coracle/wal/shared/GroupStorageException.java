package dev.coracle.wal.shared;

import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Signals a failure of one group's files. That group must stop unless the failure is temporary; the other groups can
 * continue.
 */
public final class GroupStorageException extends StorageException {
    private static final long serialVersionUID = 1L;

    private final long group;
    private final boolean temporary;

    GroupStorageException(long group, String problem, Throwable cause) {
        super(
                "the replica with key " + group + " cannot use its log: " + problem + ". Repair the"
                        + " disk or restore the file and start the group again, or replace the replica",
                cause);
        this.group = group;
        temporary = false;
    }

    /** Creates a temporary failure for a file that exists but cannot be opened right now. */
    GroupStorageException(long group, Path file, IOException cause) {
        super("the replica with key " + group + " cannot open " + file + " (" + cause + ")", cause);
        this.group = group;
        temporary = true;
    }

    @Override
    public boolean isTemporary() {
        return temporary;
    }

    /** Returns the numeric ID under which the shared log stores the failed group. */
    public long group() {
        return group;
    }
}
