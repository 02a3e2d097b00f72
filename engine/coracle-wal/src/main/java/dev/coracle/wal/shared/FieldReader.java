package dev.coracle.wal.shared;

import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the fields that {@link FieldWriter} wrote. Each length is checked against the remaining input before it is
 * used.
 */
final class FieldReader {
    private final ByteBuffer buffer;

    FieldReader(byte[] bytes) {
        this.buffer = ByteBuffer.wrap(bytes);
    }

    /** Throws an exception that reports damaged data, unless the condition is true. */
    static void expect(boolean condition, String expected) throws IOException {
        if (!condition) {
            throw new IOException("damaged data: expected " + expected);
        }
    }

    boolean hasMore() {
        return buffer.hasRemaining();
    }

    void end() throws IOException {
        expect(!hasMore(), "no more bytes");
    }

    void version(int known) throws IOException {
        int found = int8();
        if (found != known) {
            throw new IOException("format version " + found + ", but this program reads only version " + known);
        }
    }

    int int8() throws IOException {
        return require(1).get() & 0xff;
    }

    int int32() throws IOException {
        return require(Integer.BYTES).getInt();
    }

    long int64() throws IOException {
        return require(Long.BYTES).getLong();
    }

    /** Reads an index, a term or a length. */
    long counter() throws IOException {
        long value = int64();
        expect(value >= 0 && value < Long.MAX_VALUE, "an index, term or length in range");
        return value;
    }

    /** Reads the number of elements that follow. */
    int count() throws IOException {
        int count = int32();
        require(count);
        return count;
    }

    byte[] raw(int length) throws IOException {
        require(length);
        byte[] bytes = new byte[length];
        buffer.get(bytes);
        return bytes;
    }

    Entry entry() throws IOException {
        long term = counter();
        long index = counter();
        int type = int8();
        expect(type < FieldWriter.TYPES.size(), "a known entry type");
        return new Entry(term, index, FieldWriter.TYPES.get(type), bytes(), bytes());
    }

    HardState state() throws IOException {
        return new HardState(counter(), int64(), counter());
    }

    SnapshotMetadata snapshot() throws IOException {
        return new SnapshotMetadata(counter(), counter(), new ConfState(ids(), ids(), ids(), ids(), int8() != 0));
    }

    private byte @Nullable [] bytes() throws IOException {
        int length = int32();
        return length == -1 ? null : raw(length);
    }

    private List<Long> ids() throws IOException {
        List<Long> ids = new ArrayList<>();
        for (int left = count(); left > 0; left--) {
            ids.add(int64());
        }
        return ids;
    }

    private ByteBuffer require(int bytes) throws IOException {
        expect(bytes >= 0 && bytes <= buffer.remaining(), "a field that ends within its record");
        return buffer;
    }
}
