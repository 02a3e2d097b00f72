package dev.coracle.codec.internal;

import dev.coracle.codec.CodecException;
import dev.coracle.raft.Check;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * Reads protobuf fields from untrusted bytes. A {@link ProtobufCodec} calls {@link #next()} until it returns 0, and reads or
 * skips each field.
 *
 * <p>Every method throws a {@link CodecException} that names the field if the input is truncated, invalid, or of the
 * wrong wire type. Lengths are checked against the remaining input before allocating. Protobuf groups are rejected,
 * because none of the schemas uses them.
 */
public final class ProtobufReader {
    /** The bit position of a varint's tenth and last byte. Only one bit of that byte fits into a {@code long}. */
    private static final int LAST_SHIFT = 63;

    private static final long HIGHEST_FIELD_NUMBER = (1 << 29) - 1;

    private static final byte[] NO_BYTES = {};

    private final byte[] array;

    /** The array offset at which the outermost message starts. */
    private final int start;

    /** Whether {@link #view} may return a buffer that shares the input array instead of copying from it. */
    private final boolean viewable;

    // The array offset of the next byte to read. Invariant: start <= position <= limit <= array.length.
    private int position;

    /** The array offset at which the innermost message ends. */
    private int limit;

    private int wireType;

    /**
     * The array that {@link #sharedBytes} returned most recently. It is returned again if the next call reads the same
     * bytes.
     */
    private byte[] shared = NO_BYTES;

    private ProtobufReader(byte[] array, int start, int length, boolean viewable) {
        this.array = array;
        this.start = start;
        this.viewable = viewable;
        position = start;
        limit = start + length;
    }

    /** Creates a reader for a range of an array. */
    public static ProtobufReader of(byte[] bytes, int offset, int length) {
        return new ProtobufReader(bytes, offset, length, true);
    }

    /** Creates a reader for a buffer's remaining bytes, without changing its position. */
    static ProtobufReader of(ByteBuffer source) {
        if (source.hasArray()) {
            return new ProtobufReader(
                    source.array(), source.arrayOffset() + source.position(), source.remaining(), false);
        }
        byte[] copy = new byte[source.remaining()];
        source.get(source.position(), copy);
        return of(copy, 0, copy.length);
    }

    /** Advances to the next field and returns its number, or 0 at the end of the message. */
    public int next() throws CodecException {
        if (position == limit) {
            return 0;
        }
        long tag = varint("tag");
        long number = tag >>> 3;
        wireType = (int) tag & 7;
        if (number == 0 || number > HIGHEST_FIELD_NUMBER) {
            throw malformed("tag", "field number " + number + " is not from 1 to " + HIGHEST_FIELD_NUMBER);
        }
        return (int) number;
    }

    /** Skips the current field, typically because it is unknown. */
    public void skip() throws CodecException {
        switch (wireType) {
            case WireType.VARINT -> varint("unknown field");
            case WireType.FIXED64 -> skip(Long.BYTES);
            case WireType.FIXED32 -> skip(Integer.BYTES);
            case WireType.LENGTH_DELIMITED -> skip(length("unknown field"));
            default -> throw malformed("unknown field", "wire type " + wireType + " is not 0, 1, 2 or 5");
        }
    }

    /** Reads the current field as an unsigned 64-bit integer, such as an ID. */
    public long uint64(String field) throws CodecException {
        expect(WireType.VARINT, field);
        return varint(field);
    }

    /** Reads the current field as a signed 64-bit integer (protobuf's int64). */
    public long int64(String field) throws CodecException {
        return uint64(field);
    }

    /** Reads the current field as an integer below 2^63, such as a term or an index. */
    public long counter(String field) throws CodecException {
        long value = uint64(field);
        requireCounter(value, field);
        return value;
    }

    /**
     * Checks that a value that has already been read is below 2^63, as {@link #counter} does. Use this if it depends on
     * a later field whether the limit applies.
     */
    void requireCounter(long value, String field) throws CodecException {
        if (value < 0) {
            throw malformed(field, Long.toUnsignedString(value) + " is not below 2^63");
        }
    }

    /** Reads the current field as a boolean. Any non-zero value is true. */
    public boolean bool(String field) throws CodecException {
        return uint64(field) != 0;
    }

    /** Reads the current field as an enum, whose wire number is its position in {@code constants}. */
    public <E> E constant(E[] constants, String field) throws CodecException {
        long value = uint64(field);
        if (value < 0 || value >= constants.length) {
            throw malformed(field, value + " is not from 0 to " + (constants.length - 1));
        }
        return constants[(int) value];
    }

    /** Reads the current field as a byte array, which is a copy of the input. */
    public byte[] bytes(String field) throws CodecException {
        int from = pass(field);
        return from == position ? NO_BYTES : Arrays.copyOfRange(array, from, position);
    }

    /**
     * Reads the current field as a byte array that must not be modified. To save memory, this method returns the same
     * array as in its previous call if the bytes are equal.
     */
    byte[] sharedBytes(String field) throws CodecException {
        int from = pass(field);
        if (!Arrays.equals(array, from, position, shared, 0, shared.length)) {
            shared = Arrays.copyOfRange(array, from, position);
        }
        return shared;
    }

    /**
     * Reads the current bytes field as a heap buffer. If the input is a byte array, the buffer shares that array.
     * Otherwise the buffer contains a copy.
     */
    public ByteBuffer view(String field) throws CodecException {
        if (!viewable) {
            return ByteBuffer.wrap(bytes(field));
        }
        int from = pass(field);
        return ByteBuffer.wrap(array).slice(from, position - from);
    }

    /** Reads the current field as a string, which must be valid UTF-8. */
    public String string(String field) throws CodecException {
        return utf8(bytes(field), field, position - start);
    }

    /**
     * Reads one element, or a packed list of elements, of a repeated integer field, and adds them to {@code values}.
     */
    public void uint64s(List<Long> values, String field) throws CodecException {
        if (wireType != WireType.LENGTH_DELIMITED) {
            values.add(uint64(field));
            return;
        }
        int outer = enter(field);
        while (position < limit) {
            values.add(varint(field));
        }
        limit = outer;
    }

    /** Reads the current field as a nested message, using the given codec. */
    public <T> T message(ProtobufCodec<T> codec, String field) throws CodecException {
        expect(WireType.LENGTH_DELIMITED, field);
        int outer = enter(field);
        T value = codec.read(this);
        Check.that(position == limit, "a codec left %d bytes unread", limit - position);
        limit = outer;
        return value;
    }

    /** Returns an exception for the caller to throw, which reports the field that was just read as invalid. */
    public CodecException malformed(String field, String complaint) {
        return new CodecException(field, position - start, complaint);
    }

    public static String utf8(byte[] bytes, String field, int offset) throws CodecException {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new CodecException(field, offset, bytes.length + " bytes are not UTF-8");
        }
    }

    private void expect(int expected, String field) throws CodecException {
        if (wireType != expected) {
            throw malformed(field, "wire type " + wireType + " is not " + expected);
        }
    }

    /** Skips a length-delimited field, and returns the offset of its content. */
    private int pass(String field) throws CodecException {
        expect(WireType.LENGTH_DELIMITED, field);
        int length = length(field);
        position += length;
        return position - length;
    }

    /** Restricts reading to the current field's content, and returns the previous limit. */
    private int enter(String field) throws CodecException {
        int length = length(field);
        int outer = limit;
        limit = position + length;
        return outer;
    }

    private int length(String field) throws CodecException {
        long length = varint(field);
        int left = limit - position;
        if (length < 0 || length > left) {
            throw malformed(
                    field, "length " + Long.toUnsignedString(length) + " is more than the " + left + " bytes left");
        }
        return (int) length;
    }

    /** Reads a varint at the current position, without regard to fields. */
    public long varint(String field) throws CodecException {
        return position < limit && array[position] >= 0 ? array[position++] : longVarint(field);
    }

    private long longVarint(String field) throws CodecException {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            if (position == limit) {
                throw malformed(field, "the bytes end within a number");
            }
            byte next = array[position++];
            value |= (long) (next & 0x7f) << shift;
            if (next >= 0) {
                if (shift == LAST_SHIFT && next > 1) {
                    break;
                }
                return value;
            }
        }
        throw malformed(field, "a number of more than 64 bits");
    }

    private void skip(int length) throws CodecException {
        if (length > limit - position) {
            throw malformed("unknown field", "the bytes end within " + length + " bytes to be skipped");
        }
        position += length;
    }
}
