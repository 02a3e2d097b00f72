package dev.coracle.raft;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** An immutable byte sequence that is compared by content. Messages use it for their binary fields. */
public final class Bytes {
    /** The empty byte sequence. */
    public static final Bytes EMPTY = new Bytes(new byte[0]);

    /** Marks the data of a {@link Snapshot} that is stored separately. Only its identity differs from {@link #EMPTY}. */
    static final Bytes ABSENT = new Bytes(new byte[0]);

    private final byte[] bytes;

    private Bytes(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Wraps the given array without copying it. The caller must not modify the array afterward. */
    public static Bytes of(byte... bytes) {
        return bytes.length == 0 ? EMPTY : new Bytes(bytes);
    }

    /** Returns the number of bytes in this sequence. */
    public int length() {
        return bytes.length;
    }

    /** Returns true if this sequence has no bytes. */
    public boolean isEmpty() {
        return bytes.length == 0;
    }

    /** Returns the byte at the given position. */
    public byte at(int position) {
        return bytes[position];
    }

    /** Returns the underlying array, which is not a copy and must not be modified. */
    public byte[] array() {
        return bytes;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Bytes that && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return bytes.length + " bytes";
    }
}
