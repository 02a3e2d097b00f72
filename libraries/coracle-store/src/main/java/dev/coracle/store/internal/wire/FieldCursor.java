package dev.coracle.store.internal.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import java.util.Arrays;

/**
 * Reads or writes protobuf fields with numbers below 16 in a fixed order. Zero and empty values are not written, and
 * are returned if the next field is not the expected one. After malformed input, {@link #isAt} is always false.
 */
final class FieldCursor {
    private final byte[] array;
    private int position;
    private boolean malformed;

    FieldCursor(byte[] array) {
        this.array = array;
    }

    byte[] array() {
        return array;
    }

    boolean isAt(int offset) {
        return !malformed && position == offset;
    }

    /** Writes the tag and the length of a nested message. */
    FieldCursor head(int field, int length) {
        return put(field, WireFormat.WIRETYPE_LENGTH_DELIMITED, length);
    }

    FieldCursor put(int field, long number) {
        return number == 0 ? this : put(field, WireFormat.WIRETYPE_VARINT, number);
    }

    FieldCursor put(int field, ByteString bytes) {
        if (!bytes.isEmpty()) {
            head(field, bytes.size());
            bytes.copyTo(array, position);
            position += bytes.size();
        }
        return this;
    }

    private FieldCursor put(int field, int wireType, long varint) {
        array[position++] = (byte) (field << 3 | wireType);
        long rest = varint;
        for (; rest >>> 7 != 0; rest >>>= 7) {
            array[position++] = (byte) (rest | 0x80);
        }
        array[position++] = (byte) rest;
        return this;
    }

    long number(int field) {
        return skipTag(field, WireFormat.WIRETYPE_VARINT) ? varint() : 0;
    }

    ByteString bytes(int field) {
        int end = enter(field);
        int start = position;
        position = Math.max(start, end);
        return end <= start ? ByteString.EMPTY : UnsafeByteOperations.unsafeWrap(Arrays.copyOfRange(array, start, end));
    }

    /** Enters a nested message, and returns the offset of its end. Returns -1 if it is not the next field. */
    int enter(int field) {
        if (!skipTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED)) {
            return -1;
        }
        long length = varint();
        malformed |= length < 0 || length > array.length - position;
        return malformed ? -1 : position + (int) length;
    }

    /** Enters a nested message that must extend to the end of the input, and returns whether it is the next field. */
    boolean enterLast(int field) {
        int end = enter(field);
        malformed |= end >= 0 && end != array.length;
        return end == array.length;
    }

    private boolean skipTag(int field, int wireType) {
        boolean present = position < array.length && array[position] == (field << 3 | wireType);
        position += present ? 1 : 0;
        return present;
    }

    private long varint() {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE && position < array.length; shift += 7) {
            byte next = array[position++];
            value |= (next & 0x7fL) << shift;
            if (next >= 0) {
                malformed |= shift == Long.SIZE - 1 && next > 1;
                return value;
            }
        }
        malformed = true;
        return 0;
    }
}
