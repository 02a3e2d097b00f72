package dev.coracle.internal.records;

import dev.coracle.Codec;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Reads what a {@link ValueWriter} wrote, and trusts none of it: bad bytes are an {@link IllegalArgumentException}. */
public final class ValueReader {
    private final byte[] bytes;
    private int position;
    private int depth;

    public ValueReader(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Begins a record inside those that were begun. */
    void enter() {
        if (++depth > ValueWriter.MAX_DEPTH) {
            throw new IllegalArgumentException(
                    "more than " + ValueWriter.MAX_DEPTH + " records stand in each other: the bytes are damaged");
        }
    }

    /** Ends the record that was begun last. */
    void leave() {
        depth--;
    }

    byte int8() {
        if (position == bytes.length) {
            throw new IllegalArgumentException("the bytes end in it");
        }
        return bytes[position++];
    }

    long int64() {
        long value = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            value = value << 8 | Byte.toUnsignedLong(int8());
        }
        return value;
    }

    /** A number of any sign, from {@code least} to {@code most}. */
    long number(long least, long most) {
        long raw = unsigned();
        long value = raw >>> 1 ^ -(raw & 1);
        if (value < least || value > most) {
            throw new IllegalArgumentException(value + " must be from " + least + " to " + most
                    + ": update this node if a later version has a wider type here");
        }
        return value;
    }

    private long unsigned() {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            byte next = int8();
            value |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw new IllegalArgumentException("a number has more than 10 bytes");
    }

    /** The size of a value; -1 for {@code null}. Each unit of it takes a byte at least, so the bytes that are left bound it. */
    int size() {
        long size = unsigned() - 1;
        int left = bytes.length - position;
        if (size < -1 || size > left) {
            throw new IllegalArgumentException(
                    "a size of " + Long.toUnsignedString(size) + " does not fit the " + left + " bytes that are left");
        }
        return (int) size;
    }

    /** Bytes whose size was read. */
    byte[] raw(int size) {
        if (size > bytes.length - position) {
            throw new IllegalArgumentException("the bytes end in it");
        }
        position += size;
        return Arrays.copyOfRange(bytes, position - size, position);
    }

    /** A text whose size was read. */
    String text(int size) {
        for (int i = 0; i < size; i++) {
            if (bytes[position + i] < 0) {
                return Codec.utf8().decode(raw(size));
            }
        }
        position += size;
        return new String(bytes, position - size, size, StandardCharsets.US_ASCII);
    }

    /** Bytes with their size. */
    public byte[] bytes() {
        int size = size();
        ValueTypes.require(size >= 0, "there must be no null");
        return raw(size);
    }

    public boolean atEnd() {
        return position == bytes.length;
    }
}
