package dev.coracle.wal.internal;

/**
 * Encodes protobuf varints, which have seven bits per byte, least significant first, with a continuation bit on all but
 * the last byte. The "word" methods pack a varint into a little-endian {@code long}, so that it can be stored with one
 * write.
 */
final class Varints {
    /** The exclusive upper bound on the values that {@link #shortSize} and {@link #shortWord} accept. */
    static final int SHORT = 1 << 14;

    private static final int MARK = 0x80;
    private static final long MARKS = 0x80808080808080L;

    private Varints() {}

    /**
     * Returns the size in bytes of a value's varint encoding. To avoid a division, it multiplies the bit count by 9/64
     * instead of dividing by 7.
     */
    static int size(long value) {
        return (10 * Long.SIZE - 9 * Long.numberOfLeadingZeros(value | 1)) >>> 6;
    }

    /**
     * Returns the varint encoding of a value, packed into a little-endian {@code long}. {@code size} is the encoded
     * size, and must be at most 8.
     */
    static long word(long value, int size) {
        long sevens = (value & 0xfffffffL) | (value & 0xfffffff0000000L) << 4;
        sevens = (sevens & 0x3fff00003fffL) | (sevens & 0xfffc0000fffc000L) << 2;
        sevens = (sevens & 0x7f007f007f007fL) | (sevens & 0x3f803f803f803f80L) << 1;
        return sevens | (MARKS & ((1L << (Byte.SIZE * (size - 1))) - 1));
    }

    /** Returns the encoded size of a value below {@link #SHORT}. */
    static int shortSize(int value) {
        return value < MARK ? 1 : 2;
    }

    /** Returns the varint encoding of a value below {@link #SHORT}, packed into a little-endian {@code long}. */
    static long shortWord(int value) {
        return value < MARK ? value : (value & 0x7f) | MARK | (value & 0x3f80) << 1;
    }

    /** Writes any value byte by byte, and returns the end offset. */
    static int put(byte[] target, int offset, long value) {
        int at = offset;
        long rest = value;
        while ((rest & ~0x7fL) != 0) {
            target[at++] = (byte) (rest | MARK);
            rest >>>= 7;
        }
        target[at++] = (byte) rest;
        return at;
    }
}
