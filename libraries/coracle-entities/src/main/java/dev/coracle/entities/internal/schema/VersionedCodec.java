package dev.coracle.entities.internal.schema;

import dev.coracle.entities.internal.conversion.ConversionFacts;
import dev.coracle.entities.internal.conversion.ReplacedField;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter.Mode;
import dev.coracle.entities.internal.conversion.ValueMigration;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.format.ShardResponse;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Decodes the values of one of the application's types, whichever schema they were written with. Thread-safe. */
public final class VersionedCodec {
    private static final int MAX_CONVERSIONS = 1024;

    private record Key(long writer, Mode mode, ConversionFacts facts, int functionCount) {}

    /** The codec for values that have the current schema and are not preceded by a schema ID. */
    public final EntityValueCodec<?> plain;

    public final ValueSchema schema;
    private final List<ValueMigration> migrations;

    /** The functions of this codec together with those that are reserved for the values of tables. */
    private final List<ValueMigration> allMigrations;

    private final Map<Key, SchemaToSchemaValueConverter> conversions = new ConcurrentHashMap<>();

    VersionedCodec(
            EntityValueCodec<?> plain,
            ValueSchema schema,
            List<ValueMigration> migrations,
            List<ValueMigration> allMigrations) {
        this.allMigrations = allMigrations;
        this.plain = plain;
        this.schema = schema;
        this.migrations = migrations;
    }

    public SchemaToSchemaValueConverter conversionFrom(ValueSchema writer, Mode mode) {
        return conversionFrom(writer, mode, ConversionFacts.NONE, migrations);
    }

    /** Returns the functions for a recorded schema. A table's function stays in use if a deployment has applied it. */
    List<ValueMigration> functionsFor(SchemaHistory.Entry entry, ValueSchema writer) {
        return hasUsedReservedFunction(entry, writer) ? allMigrations : functionsFor(writer);
    }

    /** Includes the reserved functions if a schema cannot be read without them. They may be meant for a field. */
    private List<ValueMigration> functionsFor(ValueSchema writer) {
        if (allMigrations.size() == migrations.size()
                || conversionFrom(writer, Mode.LENIENT).problems.isEmpty()) {
            return migrations;
        }
        List<ValueMigration> extended = allMigrations.stream()
                .filter(function -> migrations.contains(function) || !function.widensNumber())
                .toList();
        SchemaToSchemaValueConverter trial = conversionFrom(writer, Mode.LENIENT, ConversionFacts.NONE, extended);
        return trial.problems.isEmpty() ? extended : migrations;
    }

    List<String> reservedFunctionKeys() {
        return allMigrations.stream()
                .filter(function -> !migrations.contains(function))
                .map(ValueMigration::key)
                .toList();
    }

    private boolean hasUsedReservedFunction(SchemaHistory.Entry entry, ValueSchema writer) {
        return allMigrations.size() > migrations.size()
                && writer.type.reachableTypes().stream()
                        .anyMatch(
                                type -> type.isScalar() && entry.declarations().contains(type.name))
                && !conversionFrom(writer, Mode.STRICT).declarations.containsAll(entry.declarations());
    }

    /** Describes the changes for which a recorded schema would start to use a reserved function. */
    List<String> problemsWithoutReservedFunctions(SchemaHistory.Entry entry, ValueSchema writer) {
        return hasUsedReservedFunction(entry, writer) || functionsFor(writer).equals(migrations)
                ? List.of()
                : List.copyOf(conversionFrom(writer, Mode.LENIENT).problems);
    }

    /** Returns the conversion for a shard whose tables need none of the reserved functions. */
    SchemaToSchemaValueConverter unreservedConversionFrom(ValueSchema writer, Mode mode) {
        return conversionFrom(writer, mode, ConversionFacts.NONE, functionsFor(writer));
    }

    SchemaToSchemaValueConverter conversionFrom(
            ValueSchema writer, Mode mode, ConversionFacts facts, List<ValueMigration> functions) {
        Key key = new Key(writer.id, mode, facts, functions.size());
        SchemaToSchemaValueConverter conversion = conversions.get(key);
        if (conversion == null) {
            conversion = new SchemaToSchemaValueConverter(writer.type, schema.type, mode, functions, facts);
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
        return decodeCurrent(current, mode);
    }

    @Nullable
    Object decodeCurrent(byte[] current, Mode mode) {
        return mode == Mode.LENIENT ? plain.read(current, ShardResponse.EMPTY) : plain.decode(current);
    }

    /** Decodes a value from a leader's response. Fields that the caller's type does not have are ignored. */
    @SuppressWarnings({"unchecked", "NullAway", "TypeParameterUnusedInFormals"}) // The caller chose the codec for T.
    public <T extends @Nullable Object> T read(byte[] value, ShardResponse answer) {
        SchemaTaggedValue tagged = new SchemaTaggedValue(value);
        if (!tagged.isInline()) {
            return (T) plain.read(value, answer);
        }
        // The leader's schema declares the renames that its shard has accepted.
        ValueSchema writer = ValueSchema.of(tagged);
        refuseRenames(conversionFrom(writer, Mode.LENIENT), List.of());
        return (T) decode(tagged.value(), writer, Mode.LENIENT);
    }

    /** Throws if a query's result would need an assumption. Unlike stored values, no deployment has checked it. */
    public void requireDetermined(byte[] value) {
        SchemaTaggedValue tagged = new SchemaTaggedValue(value);
        if (tagged.isInline()) {
            SchemaToSchemaValueConverter conversion = conversionFrom(ValueSchema.of(tagged), Mode.LENIENT);
            refuse(conversion.replacedFields.stream()
                    .map(ReplacedField::refusal)
                    .toList());
            refuse(conversion.ambiguities.possiblyNewer);
        }
    }

    static void refuseRenames(SchemaToSchemaValueConverter conversion, Collection<ReplacedField> accepted) {
        if (!conversion.assumedRenames.isEmpty()) {
            refuse(conversion
                    .renamesOtherThan(accepted)
                    .map(ReplacedField::refusal)
                    .toList());
        }
    }

    static void refuse(Collection<String> reasons) {
        if (!reasons.isEmpty()) {
            throw new IllegalArgumentException(String.join(". ", reasons));
        }
    }
}
