package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import java.util.Arrays;

/**
 * Writes the values of a {@link RecordCodec}. Varints are LEB128: seven bits per byte, lowest first, with the high bit
 * set if another byte follows.
 */
public final class BinaryValueWriter {
    /** The maximum nesting of records, which prevents a stack overflow. */
    static final int MAX_DEPTH = 100;

    /** The largest array length that every JVM supports. */
    private static final int MAX_BYTES = Integer.MAX_VALUE - 8;

    private byte[] bytes = new byte[64];
    private int length;
    private int depth;

    /** Increments the nesting depth of records. */
    void enter() {
        if (++depth > MAX_DEPTH) {
            throw new IllegalArgumentException(
                    "more than " + MAX_DEPTH + " records are nested; use a List for a long chain");
        }
    }

    /** Records that the innermost nested record has been written completely, by decrementing the nesting depth. */
    void leave() {
        depth--;
    }

    void int8(int value) {
        reserve(1);
        bytes[length++] = (byte) value;
    }

    /** Writes eight bytes, big-endian. */
    void int64(long value) {
        reserve(Long.BYTES);
        for (int shift = 56; shift >= 0; shift -= 8) {
            bytes[length++] = (byte) (value >>> shift);
        }
    }

    /** Writes a zigzag varint: 0, -1, 1, -2 become 0, 1, 2, 3. */
    void number(long value) {
        unsigned(value << 1 ^ value >> 63);
    }

    private void unsigned(long value) {
        reserve(10);
        long rest = value;
        while ((rest & ~0x7fL) != 0) {
            bytes[length++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[length++] = (byte) rest;
    }

    /**
     * Writes the size prefix of a nullable value. The caller passes -1 for {@code null}. The prefix is the size plus
     * one, so {@code null} is written as 0.
     */
    void size(int size) {
        unsigned(size + 1L);
    }

    /** Writes bytes without their size. */
    void raw(byte[] value) {
        reserve(value.length);
        System.arraycopy(value, 0, bytes, length, value.length);
        length += value.length;
    }

    public void bytes(byte[] value) {
        size(value.length);
        raw(value);
    }

    /** Writes a string as UTF-8, with its size. */
    void text(String value) {
        bytes(Codec.utf8().encode(value));
    }

    /** Returns the number of bytes written so far. */
    int position() {
        return length;
    }

    /**
     * Sorts the most recently written elements by their bytes.
     *
     * @param start the offset of the first element
     * @param ends the end offset of each element, where the next one starts
     */
    void sort(int start, int[] ends) {
        byte[][] elements = new byte[ends.length][];
        int from = start;
        for (int i = 0; i < ends.length; i++) {
            elements[i] = Arrays.copyOfRange(bytes, from, ends[i]);
            from = ends[i];
        }
        Arrays.sort(elements, Arrays::compareUnsigned);
        length = start;
        for (byte[] element : elements) {
            raw(element);
        }
    }

    /** Returns the written bytes. The writer must not be used afterwards. */
    public byte[] toByteArray() {
        return length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
    }

    private void reserve(int more) {
        if (more > bytes.length - length) {
            if (more > MAX_BYTES - length) {
                throw new IllegalArgumentException("the value takes more than " + MAX_BYTES + " bytes");
            }
            bytes = Arrays.copyOf(bytes, (int) Math.max(length + more, Math.min(2L * length, MAX_BYTES)));
        }
    }
}
