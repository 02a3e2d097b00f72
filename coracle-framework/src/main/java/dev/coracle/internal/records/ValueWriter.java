package dev.coracle.internal.records;

import dev.coracle.Codec;
import java.util.Arrays;

/**
 * Writes the values of a {@link RecordCodec}. Numbers take as many bytes as their size needs, seven bits in each with the
 * lowest first, and the highest bit of a byte says that another one follows (LEB128).
 */
public final class ValueWriter {
    /** How many records may stand in each other; trees of them would exhaust the stack. */
    static final int MAX_DEPTH = 100;

    /** The longest array of every JVM. */
    private static final int MAX_BYTES = Integer.MAX_VALUE - 8;

    private byte[] bytes = new byte[64];
    private int length;
    private int depth;

    /** Begins a record inside those that were begun. */
    void enter() {
        if (++depth > MAX_DEPTH) {
            throw new IllegalArgumentException(
                    "more than " + MAX_DEPTH + " records stand in each other; a List holds a long chain");
        }
    }

    /** Ends the record that was begun last. */
    void leave() {
        depth--;
    }

    void int8(int value) {
        reserve(1);
        bytes[length++] = (byte) value;
    }

    /** Eight bytes with the highest first. */
    void int64(long value) {
        reserve(Long.BYTES);
        for (int shift = 56; shift >= 0; shift -= 8) {
            bytes[length++] = (byte) (value >>> shift);
        }
    }

    /** A number of any sign: 0, -1, 1, -2 are written as 0, 1, 2, 3. */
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

    /** What every value of a reference type begins with: one more than its size, or 0 for {@code null}, whose size is -1. */
    void size(int size) {
        unsigned(size + 1L);
    }

    /** Bytes without their size. */
    void raw(byte[] value) {
        reserve(value.length);
        System.arraycopy(value, 0, bytes, length, value.length);
        length += value.length;
    }

    public void bytes(byte[] value) {
        size(value.length);
        raw(value);
    }

    /** A text as UTF-8, with its size. */
    void text(String value) {
        int start = length;
        int characters = value.length();
        size(characters);
        reserve(characters);
        for (int i = 0; i < characters; i++) {
            char character = value.charAt(i);
            if (character >= 0x80) {
                // Not ASCII: its size in bytes is another one.
                length = start;
                bytes(Codec.utf8().encode(value));
                return;
            }
            bytes[length++] = (byte) character;
        }
    }

    /** How many bytes there are by now. */
    int position() {
        return length;
    }

    /**
     * Brings what was written last into the order of its bytes.
     *
     * @param start where its first piece begins
     * @param ends where each piece ends, and the next one begins
     */
    void sort(int start, int[] ends) {
        byte[][] pieces = new byte[ends.length][];
        int from = start;
        for (int i = 0; i < ends.length; i++) {
            pieces[i] = Arrays.copyOfRange(bytes, from, ends[i]);
            from = ends[i];
        }
        Arrays.sort(pieces, Arrays::compareUnsigned);
        length = start;
        for (byte[] piece : pieces) {
            raw(piece);
        }
    }

    public byte[] toByteArray() {
        return Arrays.copyOf(bytes, length);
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
