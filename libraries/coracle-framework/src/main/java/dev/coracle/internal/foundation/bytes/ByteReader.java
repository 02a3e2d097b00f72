package dev.coracle.internal.foundation.bytes;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads and validates untrusted bytes in the encoding of {@link ByteWriter}. */
public final class ByteReader {
    /** Signals invalid input. The message names the field and the violated rule. */
    public static final class MalformedException extends Exception {
        private static final long serialVersionUID = 1L;

        public MalformedException(String field, String rule) {
            super(field + ": " + rule);
        }
    }

    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final byte[] in;
    private int position;

    public ByteReader(byte[] bytes) {
        in = bytes;
    }

    public int int8(String field) throws MalformedException {
        return Byte.toUnsignedInt(in[advance(field, 1)]);
    }

    public boolean bool(String field) throws MalformedException {
        int value = int8(field);
        if (value > 1) {
            throw new MalformedException(field, value + " must be 0 or 1");
        }
        return value == 1;
    }

    public int int32(String field) throws MalformedException {
        return (int) INTS.get(in, advance(field, Integer.BYTES));
    }

    public long int64(String field) throws MalformedException {
        return (long) LONGS.get(in, advance(field, Long.BYTES));
    }

    /** Reads an element count, and checks that this many elements of {@code minBytes} fit in the remaining input. */
    public int count(String field, int minBytes) throws MalformedException {
        int count = int32(field);
        if (count < 0 || count > remaining() / minBytes) {
            throw new MalformedException(field, count + " do not fit the " + remaining() + " remaining bytes");
        }
        return count;
    }

    public byte[] bytes(String field) throws MalformedException {
        return take(count(field, 1));
    }

    public boolean hasMore() {
        return remaining() > 0;
    }

    /** Reads all remaining bytes. */
    public byte[] rest() {
        return take(remaining());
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

    /** Reads a count followed by that many 64-bit IDs. */
    public List<Long> ids(String field) throws MalformedException {
        List<Long> ids = new ArrayList<>();
        for (int i = count(field, Long.BYTES); i > 0; i--) {
            ids.add(int64(field));
        }
        return List.copyOf(ids);
    }

    /** Reads a byte, and returns the value at that index. */
    public <T> T oneOf(String field, List<T> values) throws MalformedException {
        int index = int8(field);
        if (index >= values.size()) {
            throw new MalformedException(field, index + " is not known here");
        }
        return values.get(index);
    }

    /** Checks that the whole input has been consumed. */
    public void end(String field) throws MalformedException {
        if (hasMore()) {
            throw new MalformedException(field, remaining() + " bytes follow its end");
        }
    }

    public static void require(boolean condition, String field, String rule) throws MalformedException {
        if (!condition) {
            throw new MalformedException(field, rule);
        }
    }

    private int remaining() {
        return in.length - position;
    }

    private byte[] take(int length) {
        position += length;
        return Arrays.copyOfRange(in, position - length, position);
    }

    /** Advances past a field of the given length, and returns the field's offset. */
    private int advance(String field, int length) throws MalformedException {
        if (length > remaining()) {
            throw new MalformedException(field, "unexpected end of input");
        }
        position += length;
        return position - length;
    }

    /** Reads one value. */
    public interface Element<T> {
        T read(ByteReader in) throws MalformedException;
    }

    /** Reads a count followed by that many elements. */
    public <T> List<T> list(String field, Element<T> element) throws MalformedException {
        List<T> elements = new ArrayList<>();
        for (int left = count(field, 1); left > 0; left--) {
            elements.add(element.read(this));
        }
        return elements;
    }

    /** Reads a count, and that many keys, each followed by its value. */
    public <K, V> Map<K, V> map(String field, Element<K> key, Element<V> value) throws MalformedException {
        Map<K, V> entries = new LinkedHashMap<>();
        for (int i = count(field, 1); i > 0; i--) {
            entries.put(key.read(this), value.read(this));
        }
        return entries;
    }
}
