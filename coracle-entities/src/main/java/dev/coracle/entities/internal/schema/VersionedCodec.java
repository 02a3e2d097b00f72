package dev.coracle.entities.internal.schema;

import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter.Mode;
import dev.coracle.entities.internal.conversion.ValueMigration;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.format.ShardResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Decodes the values of one of the application's types, whichever schema they were written with. Thread-safe. */
public final class VersionedCodec {
    private static final int MAX_CONVERSIONS = 1024;

    private record Key(long writer, Mode mode) {}

    /** The codec for values that have the current schema and are not preceded by a schema ID. */
    public final EntityValueCodec<?> plain;

    public final ValueSchema schema;
    private final List<ValueMigration> migrations;
    private final Map<Key, SchemaToSchemaValueConverter> conversions = new ConcurrentHashMap<>();

    VersionedCodec(EntityValueCodec<?> plain, ValueSchema schema, List<ValueMigration> migrations) {
        this.plain = plain;
        this.schema = schema;
        this.migrations = migrations;
    }

    public SchemaToSchemaValueConverter conversionFrom(ValueSchema writer, Mode mode) {
        Key key = new Key(writer.id, mode);
        SchemaToSchemaValueConverter conversion = conversions.get(key);
        if (conversion == null) {
            conversion = new SchemaToSchemaValueConverter(writer.type, schema.type, mode, migrations);
            if (conversions.size() >= MAX_CONVERSIONS) {
                conversions.clear();
            }
            conversions.put(key, conversion);
        }
        return conversion;
    }

    /**
     * Decodes a value that was written with the given schema. The value must not begin with a schema tag.
     *
     * @throws IllegalArgumentException if the current type cannot represent the value
     */
    public @Nullable Object decode(byte[] value, ValueSchema writer, Mode mode) {
        byte[] current =
                writer.id == schema.id ? value : conversionFrom(writer, mode).convert(value, writer, schema);
        return mode == Mode.LENIENT ? plain.read(current, ShardResponse.EMPTY) : plain.decode(current);
    }

    /** Decodes a value from a leader's response. Fields that the caller's type does not have are ignored. */
    @SuppressWarnings({"unchecked", "NullAway", "TypeParameterUnusedInFormals"}) // The caller chose the codec for T.
    public <T extends @Nullable Object> T read(byte[] value, ShardResponse answer) {
        SchemaTaggedValue tagged = new SchemaTaggedValue(value);
        return (T)
                (tagged.isInline()
                        ? decode(tagged.value(), ValueSchema.of(tagged), Mode.LENIENT)
                        : plain.read(value, answer));
    }
}
