package dev.coracle.wal.internal;

import dev.coracle.node.StorageException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;

/** Creates storage exceptions whose messages say what is wrong, in which file, and what to do next. */
public final class StorageExceptionFactory {
    private StorageExceptionFactory() {}

    /**
     * Creates the exception for a corrupt log, which must not be used because it may have lost acknowledged entries.
     */
    static StorageException corrupt(Path file, long offset, String expected, String found) {
        return new StorageException(file + " is corrupt at offset " + offset + ": expected " + expected + ", found "
                + found + ". Committed entries may be lost, so this node must not use this log: put back an exact copy"
                + " of the files, never an older one, or remove this node from the cluster and let it join"
                + " again under a new id with an empty directory");
    }

    /** Creates the exception for a failed file operation. */
    public static StorageException failed(String what, Path path, IOException cause) {
        if (cause instanceof AccessDeniedException denied) {
            return new StorageException(
                    "cannot " + what + " " + path + ": no permission for " + denied.getFile()
                            + ". The process must be able to read and write it, and to list its parent directories;"
                            + " correct the owner or mode, then restart the member",
                    cause);
        }
        return new StorageException(
                "cannot " + what + " " + path + ": " + cause.getMessage()
                        + ". The operation is not retried: check the system log for disk errors, then restart the member",
                cause);
    }

    /** Creates the exception for a log that was deleted, moved or replaced while it was open. */
    public static StorageException gone(Path file, IOException cause) {
        return new StorageException(
                file + " is gone, or another file has its name: somebody has removed, moved or replaced the log of"
                        + " this running node. It no longer acknowledges writes. If the files were moved, put the same"
                        + " ones back, never an older copy, and restart the member. If they are lost, do not touch any"
                        + " other member's directory; while a majority of the others is up, remove this node from the"
                        + " cluster and let it join again with an empty directory",
                cause);
    }

    /** Creates the exception for a log directory that is already locked, by another process or by this one. */
    public static StorageException inUse(Path directory) {
        return new StorageException(directory
                + " is in use by another process, or opened twice by this one: a segment is locked. Stop the other"
                + " one, or give this node a directory of its own");
    }
}
