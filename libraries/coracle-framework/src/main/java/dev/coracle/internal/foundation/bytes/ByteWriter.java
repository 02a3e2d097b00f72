package dev.coracle.internal.foundation.bytes;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.function.BiConsumer;

/** Writes the framework's encodings: fixed-width big-endian numbers, and length-prefixed strings and bytes. */
public final class ByteWriter {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    // Not a ByteArrayOutputStream, which takes a lock for each byte.
    private byte[] buffer = new byte[16];
    private int length;

    /** Returns the eight big-endian bytes of a number. */
    public static byte[] bytesOf(long value) {
        byte[] bytes = new byte[Long.BYTES];
        LONGS.set(bytes, 0, value);
        return bytes;
    }

    public ByteWriter int8(int value) {
        reserve(1);
        buffer[length++] = (byte) value;
        return this;
    }

    public ByteWriter bool(boolean value) {
        return int8(value ? 1 : 0);
    }

    public ByteWriter int32(int value) {
        return int8(value >>> 24).int8(value >>> 16).int8(value >>> 8).int8(value);
    }

    public ByteWriter int64(long value) {
        reserve(Long.BYTES);
        LONGS.set(buffer, length, value);
        length += Long.BYTES;
        return this;
    }

    public ByteWriter bytes(byte[] value) {
        return int32(value.length).rest(value);
    }

    /** Writes trailing bytes without a length, for {@link ByteReader#rest}. */
    public ByteWriter rest(byte[] value) {
        reserve(value.length);
        System.arraycopy(value, 0, buffer, length, value.length);
        length += value.length;
        return this;
    }

    public ByteWriter text(String value) {
        return bytes(value.getBytes(StandardCharsets.UTF_8));
    }

    /** Writes the number of IDs, followed by the IDs. */
    public ByteWriter ids(Collection<Long> ids) {
        int32(ids.size());
        ids.forEach(this::int64);
        return this;
    }

    /**
     * Returns the bytes written so far. An exactly full buffer is returned without copying, which is safe because any
     * further write replaces the buffer.
     */
    public byte[] toByteArray() {
        return length == buffer.length ? buffer : Arrays.copyOf(buffer, length);
    }

    private void reserve(int more) {
        if (more > buffer.length - length) {
            buffer = Arrays.copyOf(buffer, Math.max(Math.addExact(length, more), 2 * buffer.length));
        }
    }

    /** Writes the number of elements, followed by the elements. */
    public <T> ByteWriter list(Collection<T> elements, BiConsumer<T, ByteWriter> writer) {
        int32(elements.size());
        elements.forEach(element -> writer.accept(element, this));
        return this;
    }
}
