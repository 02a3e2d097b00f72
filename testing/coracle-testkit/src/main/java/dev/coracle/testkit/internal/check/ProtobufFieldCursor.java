package dev.coracle.testkit.internal.check;

import java.nio.ByteBuffer;

/** A cursor over the fields of a protobuf message. */
final class ProtobufFieldCursor {
    final byte[] bytes;
    int at;
    final int end;
    int number;
    boolean isNumber;
    long value;
    private int from;

    ProtobufFieldCursor(byte[] bytes, int from, int end) {
        this.bytes = bytes;
        this.at = from;
        this.end = end;
    }

    /**
     * Moves to the next field of the protobuf message, and returns false if there is none. Handles only varint and
     * length-delimited fields, because log records contain no other kinds.
     */
    boolean next() {
        if (at >= end) {
            return false;
        }
        int tag = (int) varint();
        number = tag >>> 3;
        isNumber = (tag & 7) == 0;
        value = varint();
        if (!isNumber) {
            from = at;
            at += (int) value;
        }
        return true;
    }

    /**
     * Reads the rest of the message, and returns the values of its varint fields in an array that is indexed by field
     * number. Fields whose number is {@code count} or higher are ignored.
     */
    long[] numbers(int count) {
        long[] numbers = new long[count];
        while (next()) {
            if (isNumber && number < count) {
                numbers[number] = value;
            }
        }
        return numbers;
    }

    /** Returns the next length-delimited field that has this number. */
    ProtobufFieldCursor field(int wanted) {
        while (next()) {
            if (number == wanted && !isNumber) {
                return message();
            }
        }
        throw new IllegalStateException("a message has no field " + wanted);
    }

    ByteBuffer remaining() {
        return ByteBuffer.wrap(bytes, at, end - at).slice();
    }

    ProtobufFieldCursor message() {
        return new ProtobufFieldCursor(bytes, from, at);
    }

    private long varint() {
        long result = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            byte next = bytes[at++];
            result |= (long) (next & 0x7f) << shift;
            if (next >= 0) {
                break;
            }
        }
        return result;
    }
}
