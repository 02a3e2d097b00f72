package dev.coracle.internal.bytes;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/** Writes the framework's encodings: fixed-width big-endian numbers, and length-prefixed strings and bytes. */
public final class ByteWriter {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    public ByteWriter int8(int value) {
        out.write(value);
        return this;
    }

    public ByteWriter bool(boolean value) {
        return int8(value ? 1 : 0);
    }

    public ByteWriter int32(int value) {
        return int8(value >>> 24).int8(value >>> 16).int8(value >>> 8).int8(value);
    }

    public ByteWriter int64(long value) {
        return int32((int) (value >>> 32)).int32((int) value);
    }

    public ByteWriter bytes(byte[] value) {
        int32(value.length);
        out.writeBytes(value);
        return this;
    }

    /** Writes trailing bytes without a length, for {@link ByteReader#rest}. */
    public ByteWriter rest(byte[] value) {
        out.writeBytes(value);
        return this;
    }

    public ByteWriter text(String value) {
        return bytes(value.getBytes(StandardCharsets.UTF_8));
    }

    public byte[] toByteArray() {
        return out.toByteArray();
    }
}
