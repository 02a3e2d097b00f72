package dev.coracle.wal.dump;

import dev.coracle.node.DiskFile;
import dev.coracle.wal.record.RunningChecksum;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Read-only random access to a file through a fixed-size buffer, so that a corrupt length cannot increase memory use.
 * The file's size is fixed when it is opened.
 */
final class BufferedFileReader implements Closeable {
    private static final int WINDOW_BYTES = 64 << 10;
    private static final byte[] NONE = {};

    private final Path path;
    private final DiskFile file;
    private final long size;
    private byte[] window = NONE;
    private long start;
    private int length;

    /** Wraps an open file, which is closed when this object is closed. */
    BufferedFileReader(Path path, DiskFile file) throws IOException {
        this.path = path;
        this.file = file;
        this.size = file.size();
    }

    Path path() {
        return path;
    }

    long size() {
        return size;
    }

    /** Returns the byte at the given position, which must be within the file. */
    byte at(long position) throws IOException {
        int at = load(position);
        return window[at];
    }

    /** Reads a little-endian 64-bit value at the given position. */
    long littleEndian(long position) throws IOException {
        long value = 0;
        for (int i = Long.BYTES - 1; i >= 0; i--) {
            value = (value << Byte.SIZE) | (at(position + i) & 0xff);
        }
        return value;
    }

    /** Adds the bytes in the range [from, to) to a checksum. */
    void checksum(long from, long to, RunningChecksum checksum) throws IOException {
        for (long position = from; position < to; ) {
            int at = load(position);
            int count = count(at, to - position);
            checksum.update(window, at, count);
            position += count;
        }
    }

    boolean isZero(long from, long to) throws IOException {
        for (long position = from; position < to; position++) {
            if (at(position) != 0) {
                return false;
            }
        }
        return true;
    }

    /** Returns a copy of the bytes in the range [from, to). */
    byte[] copy(long from, long to) throws IOException {
        byte[] bytes = new byte[Math.toIntExact(to - from)];
        for (int copied = 0; copied < bytes.length; ) {
            int at = load(from + copied);
            int count = count(at, bytes.length - copied);
            System.arraycopy(window, at, bytes, copied, count);
            copied += count;
        }
        return bytes;
    }

    /** Frees the buffer, which the next read allocates again. */
    void release() {
        window = NONE;
        length = 0;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    private int count(int at, long wanted) {
        return (int) Math.min(length - at, wanted);
    }

    /** Loads the byte at a file position into the buffer, and returns its offset in the buffer. */
    private int load(long position) throws IOException {
        if (position < start || position >= start + length) {
            if (window.length == 0) {
                window = new byte[(int) Math.min(WINDOW_BYTES, size)];
            }
            start = position;
            length = (int) Math.min(window.length, size - position);
            int read = file.read(ByteBuffer.wrap(window, 0, length), position);
            if (read < length) {
                length = 0;
                throw new IOException("the file became shorter while it was being read");
            }
        }
        return (int) (position - start);
    }
}
