package dev.coracle.entities.internal.format;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * An entity's encoded state, table row, command or result, optionally preceded by a tag that identifies the value's
 * schema.
 *
 * <p>A tag consists of a zero byte, one byte for the tag's kind, and the 8-byte schema ID. An inline tag also contains
 * the schema's 4-byte length and the schema itself.
 *
 * <p>The only untagged encoding that starts with a zero byte is that of {@code null}, which is one byte long. Releases
 * that do not know tags (before level 9) therefore reject a tagged value instead of misreading it.
 */
public record SchemaTaggedValue(byte[] bytes) {
    /** The level that added schema tags to stored values and messages. */
    public static final int LEVEL = 9;

    /** The size of a tag that has a schema ID but no inline schema. */
    public static final int ID_TAG_BYTES = 2 + Long.BYTES;

    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    private static final byte BY_ID = 1;
    private static final byte INLINE = 2;
    private static final int SCHEMA_START = ID_TAG_BYTES + Integer.BYTES;

    /** Prefixes a value with its schema's ID. Only a shard that has recorded that schema can decode the result. */
    public static byte[] byId(long schemaId, byte[] value) {
        return tagged(BY_ID, schemaId, ID_TAG_BYTES, value);
    }

    /** Prefixes a value with its full schema, for readers that may not know the schema. */
    public static byte[] inline(long schemaId, byte[] schema, byte[] value) {
        byte[] bytes = tagged(INLINE, schemaId, SCHEMA_START + schema.length, value);
        INTS.set(bytes, ID_TAG_BYTES, schema.length);
        System.arraycopy(schema, 0, bytes, SCHEMA_START, schema.length);
        return bytes;
    }

    private static byte[] tagged(byte kind, long schemaId, int tagBytes, byte[] value) {
        byte[] bytes = new byte[tagBytes + value.length];
        bytes[1] = kind;
        LONGS.set(bytes, 2, schemaId);
        System.arraycopy(value, 0, bytes, tagBytes, value.length);
        return bytes;
    }

    /** Returns true if the value has a well-formed tag. Decoding rejects a value whose tag is malformed. */
    public boolean isTagged() {
        return tagBytes() > 0;
    }

    public boolean isInline() {
        return tagBytes() > ID_TAG_BYTES;
    }

    /** Returns the ID of the value's schema, or 0 if the value has no tag. */
    public long schemaId() {
        return isTagged() ? (long) LONGS.get(bytes, 2) : 0;
    }

    /** Returns the encoded schema from this value's tag. The tag must contain a full schema, not just a schema ID. */
    public byte[] schema() {
        return Arrays.copyOfRange(bytes, SCHEMA_START, tagBytes());
    }

    /** Returns the value without its tag. */
    public byte[] value() {
        int start = tagBytes();
        return start == 0 ? bytes : Arrays.copyOfRange(bytes, start, bytes.length);
    }

    /**
     * Returns the simple class name of a request, or the empty string if the name exceeds 126 bytes or is corrupt. The name
     * is read directly from the start of the encoding, because decoding the request would run the application's
     * constructors.
     */
    public String className() {
        int start = tagBytes();
        return start < bytes.length && bytes[start] > 0 && bytes[start] <= bytes.length - start
                ? new String(bytes, start + 1, bytes[start] - 1, StandardCharsets.UTF_8)
                : "";
    }

    /** Returns the size of the tag, or 0 if the value has no tag. */
    public int tagBytes() {
        if (bytes.length <= ID_TAG_BYTES || bytes[0] != 0) {
            return 0;
        }
        if (bytes[1] != INLINE || bytes.length <= SCHEMA_START) {
            return bytes[1] == BY_ID ? ID_TAG_BYTES : 0;
        }
        int length = (int) INTS.get(bytes, ID_TAG_BYTES);
        return length > 0 && length < bytes.length - SCHEMA_START ? SCHEMA_START + length : 0;
    }
}
