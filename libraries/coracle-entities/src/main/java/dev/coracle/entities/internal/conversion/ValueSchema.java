package dev.coracle.entities.internal.conversion;

import dev.coracle.Codec;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.internal.foundation.records.GenericValueCodec;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The immutable schema of an encoded value. It holds the value's type, and the schema changes that the writing
 * application declared, such as renamed or dropped fields.
 */
public final class ValueSchema {
    private static final int MAX_CACHED = 4096;

    /**
     * The recently decoded schemas, by ID. All shards share this cache, so that a schema is not decoded for each
     * request.
     */
    private static final Map<Long, ValueSchema> CACHE = new ConcurrentHashMap<>();

    /** Scans and indexes hash a field of each state, and creating a digest costs more than using it. */
    private static final ThreadLocal<MessageDigest> DIGESTS = ThreadLocal.withInitial(ValueSchema::newDigest);

    /** The first eight bytes of the SHA-256 hash of {@link #bytes}. */
    public final long id;

    public final byte[] bytes;
    public final SchemaTypeNode type;

    /** This schema in the format that earlier releases read, which omits declared changes such as renamed fields. */
    public final byte[] shape;

    /** Converts between encoded values and a generic form that needs none of the application's classes. */
    public final Codec<@Nullable Object> values;

    /** Whether the type, or a type that is nested in it, has a higher revision than the first. */
    public final boolean hasRevisions;

    private ValueSchema(byte[] bytes, SchemaTypeNode type) {
        this.bytes = bytes;
        this.type = type;
        id = hash(bytes);
        hasRevisions = type.reachableTypes().stream().anyMatch(SchemaTypeNode::isRevised);
        shape = SchemaSerializer.encodeShape(type);
        values = new GenericValueCodec(shape);
    }

    public static ValueSchema of(SchemaTypeNode type) {
        return decode(SchemaSerializer.encode(type));
    }

    /**
     * Decodes a schema.
     *
     * @throws IllegalArgumentException if the bytes are corrupt
     */
    public static ValueSchema decode(byte[] bytes) {
        return withId(hash(bytes), () -> bytes);
    }

    /** Returns the schema that has the given ID, and decodes the schema only if it is not cached. */
    public static ValueSchema withId(long id, Supplier<byte[]> bytes) {
        ValueSchema schema = CACHE.get(id);
        if (schema == null) {
            byte[] encoded = bytes.get();
            schema = new ValueSchema(encoded, SchemaSerializer.decode(encoded));
            if (CACHE.size() >= MAX_CACHED) {
                CACHE.clear();
            }
            CACHE.put(schema.id, schema);
        }
        return schema;
    }

    /** Returns the schema that is embedded in the given value. */
    public static ValueSchema of(SchemaTaggedValue inline) {
        return withId(inline.schemaId(), inline::schema);
    }

    /** Returns a schema with only the fields and revisions of this one. */
    public ValueSchema withoutDeclarations() {
        return decode(SchemaSerializer.encodeShapeAndRevisions(type));
    }

    /** Returns the encoded {@code value}, tagged with a full copy of this schema. */
    public byte[] inline(byte[] value) {
        return SchemaTaggedValue.inline(id, bytes, value);
    }

    /** Returns a 64-bit hash that is never 0. */
    public static long hash(byte[] bytes) {
        long hash = ByteBuffer.wrap(DIGESTS.get().digest(bytes)).getLong();
        return hash == 0 ? 1 : hash;
    }

    private static MessageDigest newDigest() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }
}
