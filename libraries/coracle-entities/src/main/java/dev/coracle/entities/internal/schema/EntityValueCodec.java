package dev.coracle.entities.internal.schema;

import dev.coracle.Codec;
import dev.coracle.entities.EntityReport;
import dev.coracle.entities.ParkedWork;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.internal.foundation.records.GenericTypeValueCodec;
import java.lang.reflect.Type;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes an entity's state, table row, request or result, using only the running version's schema. A
 * {@link VersionedCodec} also handles the schemas of other versions.
 */
@SuppressWarnings({"unchecked", "NullAway"}) // The codec's values have type T, and may be null.
public final class EntityValueCodec<T extends @Nullable Object> {
    public static final EntityValueCodec<EntityReport> REPORTS = new EntityValueCodec<>("report", EntityReport.class);
    public static final EntityValueCodec<ParkedWork> PARKED = new EntityValueCodec<>("parked work", ParkedWork.class);

    private final String role;
    private final Type javaType;
    private final Codec.Shaped<@Nullable Object> codec;
    private final byte[] shape;
    private final int checksum;

    EntityValueCodec(String role, Type type) {
        this.role = role;
        javaType = type;
        try {
            codec = new GenericTypeValueCodec(type);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("the " + role + ": " + e.getMessage(), e);
        }
        shape = codec.shape();
        checksum = Arrays.hashCode(shape);
    }

    /** Returns the name that identifies this codec in error messages. */
    public String role() {
        return role;
    }

    Type javaType() {
        return javaType;
    }

    public Codec.Shaped<?> codec() {
        return codec;
    }

    public int checksum() {
        return checksum;
    }

    public byte[] encode(@Nullable Object value) {
        return codec.encode(value);
    }

    /** Encodes a value that will be stored, and checks that it can be decoded again. */
    public byte[] encodeReadable(@Nullable Object value) {
        return requireReadable(role, codec, encode(value));
    }

    /**
     * Checks that encoded bytes can be decoded, and returns them. Storing a value that cannot be decoded would make
     * every later read fail. That can happen, for example, if a record's list was modified after construction, so that
     * its constructor now rejects it.
     */
    public static byte[] requireReadable(String role, Codec<?> codec, byte[] bytes) {
        try {
            codec.decode(bytes);
            return bytes;
        } catch (RuntimeException e) {
            throw new IllegalArgumentException(
                    "the " + role
                            + " could not be read again; pass only values that their constructors and codecs accept: "
                            + e.getMessage(),
                    e);
        }
    }

    /**
     * Decodes a value, and rejects fields that this version does not know. A command could otherwise write the row back
     * and lose those fields.
     */
    public T decode(byte[] bytes) {
        return (T) codec.decode(bytes);
    }

    /**
     * Returns a response with the given value. The response also includes this codec's schema if the caller's schema
     * checksum differs.
     */
    public ShardResponse answer(byte[] value, int callersChecksum) {
        return new ShardResponse(value, null, callersChecksum == checksum ? null : shape);
    }

    /**
     * Decodes a value that a caller has received in the leader's response. Fields that the caller's version of the type
     * does not have are ignored.
     */
    public T read(byte[] value, ShardResponse answer) {
        try {
            return (T) codec.decodeResult(value);
        } catch (IllegalArgumentException e) {
            if (answer.shape() == null) {
                throw e;
            }
            return (T) codec.decodeResult(value, answer.shape());
        }
    }
}
