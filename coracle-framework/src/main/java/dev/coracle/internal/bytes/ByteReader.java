package dev.coracle.internal.bytes;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Reads and validates untrusted bytes in the encoding of {@link ByteWriter}. */
public final class ByteReader {
    /** Invalid input. The message names the field and the violated rule. */
    public static final class MalformedException extends Exception {
        private static final long serialVersionUID = 1L;

        public MalformedException(String field, String rule) {
            super(field + ": " + rule);
        }
    }

    /** A read that may underflow the buffer. */
    private interface Read<T> {
        T from(ByteBuffer buffer);
    }

    private final ByteBuffer in;

    public ByteReader(byte[] bytes) {
        in = ByteBuffer.wrap(bytes);
    }

    public int int8(String field) throws MalformedException {
        return read(field, buffer -> Byte.toUnsignedInt(buffer.get()));
    }

    public boolean bool(String field) throws MalformedException {
        int value = int8(field);
        if (value > 1) {
            throw new MalformedException(field, value + " must be 0 or 1");
        }
        return value == 1;
    }

    public int int32(String field) throws MalformedException {
        return read(field, ByteBuffer::getInt);
    }

    public long int64(String field) throws MalformedException {
        return read(field, ByteBuffer::getLong);
    }

    /** Reads an element count, and checks that this many elements of {@code minBytes} fit in the remaining input. */
    public int count(String field, int minBytes) throws MalformedException {
        int count = int32(field);
        require(
                count >= 0 && count <= in.remaining() / minBytes,
                field,
                count + " do not fit the " + in.remaining() + " remaining bytes");
        return count;
    }

    public byte[] bytes(String field) throws MalformedException {
        byte[] value = new byte[count(field, 1)];
        in.get(value);
        return value;
    }

    public boolean hasMore() {
        return in.hasRemaining();
    }

    /** Reads all remaining bytes. */
    public byte[] rest() {
        byte[] value = new byte[in.remaining()];
        in.get(value);
        return value;
    }

    public String text(String field) throws MalformedException {
        byte[] bytes = bytes(field);
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new MalformedException(field, "its " + bytes.length + " bytes are not valid UTF-8");
        }
    }

    /** Reads a count and that many ids. */
    public List<Long> ids(String field) throws MalformedException {
        List<Long> ids = new ArrayList<>();
        for (int i = count(field, Long.BYTES); i > 0; i--) {
            ids.add(int64(field));
        }
        return List.copyOf(ids);
    }

    /** Checks that nothing is left. */
    public void end(String field) throws MalformedException {
        require(!in.hasRemaining(), field, in.remaining() + " bytes follow its end");
    }

    public static void require(boolean condition, String field, String rule) throws MalformedException {
        if (!condition) {
            throw new MalformedException(field, rule);
        }
    }

    private <T> T read(String field, Read<T> read) throws MalformedException {
        try {
            return read.from(in);
        } catch (BufferUnderflowException e) {
            throw new MalformedException(field, "unexpected end of input");
        }
    }
}
