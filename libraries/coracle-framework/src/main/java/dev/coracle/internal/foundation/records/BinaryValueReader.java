package dev.coracle.internal.foundation.records;

import dev.coracle.Codec;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Reads untrusted bytes in the encoding of {@link BinaryValueWriter}. Throws {@link IllegalArgumentException} if they are
 * invalid.
 */
public final class BinaryValueReader {
    private final byte[] bytes;
    private int position;
    private int depth;

    /**
     * Whether the next Java record to be decoded may end with unknown components. They are ignored, along with the rest
     * of the input.
     */
    boolean mayIgnoreRest;

    public BinaryValueReader(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Increments the nesting depth before a record is read, and fails if the records are nested too deeply. */
    void enter() {
        if (++depth > BinaryValueWriter.MAX_DEPTH) {
            throw new IllegalArgumentException(
                    "more than " + BinaryValueWriter.MAX_DEPTH + " records are nested: the bytes are damaged");
        }
    }

    /** Decrements the nesting depth after a record has been read. */
    void leave() {
        depth--;
    }

    byte int8() {
        if (position == bytes.length) {
            throw new IllegalArgumentException("unexpected end of input");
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

    /** Reads a signed number between {@code min} and {@code max}, inclusive. */
    long number(long min, long max) {
        long raw = unsigned();
        long value = raw >>> 1 ^ -(raw & 1);
        if (value < min || value > max) {
            throw new IllegalArgumentException(value + " must be from " + min + " to " + max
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

    /**
     * Reads a size, or returns -1 for {@code null}. The size must not exceed the remaining input, because each element
     * takes at least one byte.
     */
    int size() {
        long size = unsigned() - 1;
        int remaining = bytes.length - position;
        if (size < -1 || size > remaining) {
            throw new IllegalArgumentException(
                    "a size of " + Long.toUnsignedString(size) + " does not fit the " + remaining + " remaining bytes");
        }
        return (int) size;
    }

    /** Reads bytes whose size was already read. */
    byte[] raw(int size) {
        if (size > bytes.length - position) {
            throw new IllegalArgumentException("unexpected end of input");
        }
        position += size;
        return Arrays.copyOfRange(bytes, position - size, position);
    }

    /** Reads a string whose size was already read. */
    String text(int size) {
        String text = new String(bytes, position, size, StandardCharsets.UTF_8);
        // The constructor replaces malformed input with this character, whereas the codec rejects it.
        if (text.indexOf('\uFFFD') >= 0) {
            return Codec.utf8().decode(raw(size));
        }
        position += size;
        return text;
    }

    /** Reads a size and that many bytes. */
    public byte[] bytes() {
        int size = size();
        TypeEncodingResolver.require(size >= 0, "null is not allowed");
        return raw(size);
    }

    void skipRest() {
        position = bytes.length;
    }

    public boolean atEnd() {
        return position == bytes.length;
    }
}
