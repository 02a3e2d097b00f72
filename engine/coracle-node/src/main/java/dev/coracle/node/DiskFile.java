package dev.coracle.node;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** An open file. Positions and sizes are in bytes. */
public interface DiskFile extends Closeable {
    /**
     * Reads from {@code position} until the buffer is full or the file ends. The read does not move any file position,
     * so any thread may call it.
     *
     * @return the number of bytes read, which is 0 at the end of the file
     */
    int read(ByteBuffer target, long position) throws IOException;

    /**
     * Writes the whole buffer at {@code position}. The data is not durable until {@link #sync} is called. The caller may
     * reuse the buffer afterwards.
     */
    void write(ByteBuffer source, long position) throws IOException;

    /**
     * Makes the written data durable, and the file's size if it has grown (fdatasync).
     *
     * <p>NB: after a failed sync, the operating system may have dropped the dirty pages, and a second sync may then
     * succeed without writing them. A caller that gets an exception must stop using the file.
     */
    void sync() throws IOException;

    /** Truncates the file to {@code size}, or extends it with zeros. */
    void truncate(long size) throws IOException;

    /** Returns the size of the file. */
    long size() throws IOException;

    /**
     * Tries to lock the file exclusively. The lock is held until the file is closed.
     *
     * <p>NB: on Linux, closing <em>any</em> handle of the same file in this process releases the lock.
     *
     * @return false if another process, or another handle in this process, holds the lock
     */
    boolean tryLock() throws IOException;

    /**
     * Checks whether the path still refers to this open file. Writes to a deleted or replaced file still succeed, but
     * the data is lost at a restart. Returns true if the check itself fails, for example because permission is denied.
     */
    default boolean isAt(Path path) {
        return true;
    }

    @Override
    void close() throws IOException;
}
