package dev.coracle.codec.internal;

import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/** Writes protobuf's varints and raw bytes to an array, or through a buffer to a stream. Not thread-safe. */
public final class ProtobufOutput {
    /** Copies a range of a value that does not expose its array. */
    @FunctionalInterface
    public interface Copier<T> {
        void copy(T value, int offset, int length, byte[] target, int targetOffset);
    }

    private final byte[] buffer;
    private final int limit;
    private final @Nullable OutputStream stream;
    private int position;
    private long flushedBytes;

    private ProtobufOutput(byte[] buffer, int limit, @Nullable OutputStream stream) {
        this.buffer = buffer;
        this.limit = limit;
        this.stream = stream;
    }

    /** Returns an output that fills the first {@code length} bytes of an array, and fails if it is given more. */
    public static ProtobufOutput of(byte[] target, int length) {
        return new ProtobufOutput(target, length, null);
    }

    /** Returns a buffered output for a stream. Call {@link #flush} after the last write. */
    public static ProtobufOutput of(OutputStream target, int bufferBytes) {
        int size = Math.max(1, bufferBytes);
        return new ProtobufOutput(new byte[size], size, target);
    }

    /** Returns the number of bytes that {@link #varint} writes. */
    public static int varintSize(long value) {
        // Equals the number of significant bits, divided by 7 and rounded up, but needs no division.
        return (640 - 9 * Long.numberOfLeadingZeros(value)) >>> 6;
    }

    /** Returns the number of bytes that {@link #head} writes. */
    public static int headSize(int number, int length) {
        return tagSize(number) + varintSize(length);
    }

    static int tagSize(int number) {
        return varintSize((long) number << 3);
    }

    /** Returns the number of bytes that were written to this output, including those that are still buffered. */
    public long writtenBytes() {
        return flushedBytes + position;
    }

    /** Writes the tag and the length of a length-delimited field, whose content must follow. */
    public void head(int number, int length) throws IOException {
        tag(number, WireType.LENGTH_DELIMITED);
        varint(length);
    }

    void tag(int number, int wireType) throws IOException {
        varint((long) number << 3 | wireType);
    }

    /** Writes an unsigned integer in one to ten bytes. */
    public void varint(long value) throws IOException {
        long rest = value;
        for (; rest >>> 7 != 0; rest >>>= 7) {
            write((byte) (rest | 0x80));
        }
        write((byte) rest);
    }

    public void write(byte value) throws IOException {
        if (position == limit) {
            drain();
        }
        buffer[position++] = value;
    }

    public void write(byte[] bytes) throws IOException {
        write(bytes, 0, bytes.length);
    }

    /** Writes a range of an array. A remainder that is larger than the buffer goes to the stream without a copy. */
    public void write(byte[] bytes, int offset, int length) throws IOException {
        int first = Math.min(length, limit - position);
        System.arraycopy(bytes, offset, buffer, position, first);
        position += first;
        int rest = length - first;
        if (rest == 0) {
            return;
        }
        OutputStream target = drain();
        if (rest <= limit) {
            System.arraycopy(bytes, offset + first, buffer, 0, rest);
            position = rest;
        } else {
            target.write(bytes, offset + first, rest);
            flushedBytes += rest;
        }
    }

    <T> void write(T value, int length, Copier<T> copier) throws IOException {
        for (int done = 0; done < length; ) {
            if (position == limit) {
                drain();
            }
            int count = Math.min(length - done, limit - position);
            copier.copy(value, done, count, buffer, position);
            position += count;
            done += count;
        }
    }

    /** Passes the buffered bytes to the stream, if there is one, without flushing the stream itself. */
    public void flush() throws IOException {
        if (stream != null && position > 0) {
            drain();
        }
    }

    /** Empties the buffer, and returns the stream that has taken its bytes. */
    private OutputStream drain() throws IOException {
        if (stream == null) {
            throw new IOException("the output has more than the expected " + limit + " bytes");
        }
        stream.write(buffer, 0, position);
        flushedBytes += position;
        position = 0;
        return stream;
    }
}
