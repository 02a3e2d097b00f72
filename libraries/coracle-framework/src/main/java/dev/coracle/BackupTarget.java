package dev.coracle;

import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/**
 * The storage for {@linkplain RaftBuilder#backupEvery scheduled backups}, such as a bucket of an object store. All
 * members of a cluster should use the same storage, and several clusters may share it.
 *
 * <p>Calls run on background threads and may block, but should have timeouts. Implementations must be thread-safe,
 * because a member starts another backup if one has made no progress for an hour.
 * A call that throws causes a warning, and is retried later.
 */
public interface BackupTarget {
    /** The content of a backup, which is produced while it is written. */
    @FunctionalInterface
    interface Content {
        /** Writes a complete backup, and leaves the stream open. Each call takes a new backup. */
        void writeTo(OutputStream out) throws IOException;
    }

    /**
     * Stores a backup, and returns only when it is complete and durable. An incomplete backup must never appear in
     * {@link #list} under the given name, even after a crash.
     *
     * @param name a new name that consists of ASCII letters, digits, hyphens and dots
     */
    void store(String name, Content content) throws IOException;

    /** Returns the names of all stored backups, in any order. Names that this cluster has not written are ignored. */
    List<String> list() throws IOException;

    /** Deletes a backup. Does nothing if the backup does not exist. */
    void delete(String name) throws IOException;
}
