package dev.coracle.entities.internal.schema;

import dev.coracle.entities.internal.conversion.ConversionFacts;
import dev.coracle.entities.internal.conversion.ReplacedField;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter.Mode;
import dev.coracle.entities.internal.conversion.SchemaTypeNode;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.SchemaHistory.Entry;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Converts values according to a shard's schema history. Methods throw {@code IllegalArgumentException} for a value
 * whose result is not determined. Thread-safe.
 */
public final class ShardValueReader {
    private record Key(VersionedCodec codec, long writer, Mode mode) {}

    private record Reading(Entry entry, SchemaToSchemaValueConverter conversion, List<String> refusals) {}

    private record Caller(VersionedCodec codec, long writer, long reader) {}

    private final RecordedSchemas recorded;
    private final Set<ReplacedField> acceptedRenames = new LinkedHashSet<>();

    // The keys of these caches are limited to recorded schemas and those of the running version.
    private final Map<Key, Optional<Reading>> readings = new ConcurrentHashMap<>();
    private final Map<Caller, Optional<SchemaToSchemaValueConverter>> olderCallers = new ConcurrentHashMap<>();
    private final Map<Caller, List<String>> lostRenames = new ConcurrentHashMap<>();
    private final Map<Long, ValueSchema> withRenames = new ConcurrentHashMap<>();

    ShardValueReader(RecordedSchemas recorded) {
        this.recorded = recorded;
        recorded.history.entries().forEach(entry -> acceptedRenames.addAll(new SchemaNotes(entry.notes()).renames));
    }

    @Nullable
    Object decode(VersionedCodec codec, byte[] value, ValueSchema writer, Mode mode) {
        return codec.decodeCurrent(
                writer.id == codec.schema.id
                        ? value
                        : conversion(codec, writer, mode).convert(value, writer, codec.schema),
                mode);
    }

    /** Returns the conversion of a schema to the running version. */
    public SchemaToSchemaValueConverter conversion(VersionedCodec codec, ValueSchema writer, Mode mode) {
        Reading reading = readingOf(codec, writer, mode);
        SchemaToSchemaValueConverter conversion =
                reading == null ? codec.conversionFrom(writer, mode) : reading.conversion;
        refuse(reading == null ? conversion.possiblyNewer : reading.refusals);
        return conversion;
    }

    /** Checks that an imported value needs no assumption that the shard has not accepted for its own values. */
    void requireImportable(VersionedCodec codec, ValueSchema writer, Mode mode) {
        SchemaToSchemaValueConverter conversion = conversion(codec, writer, mode);
        refuse(conversion.replacedFields.stream()
                .filter(field -> !acceptedRenames.contains(field) || !conversion.assumedRenames.containsValue(field))
                .map(ReplacedField::refusal)
                .toList());
        if (readingOf(codec, writer, mode) == null) {
            refuse(conversion.possiblyOlder);
        }
    }

    /** Returns the schema to send with a query's result. It declares the renames that the shard has accepted. */
    public ValueSchema withAcceptedRenames(ValueSchema result) {
        return acceptedRenames.isEmpty()
                ? result
                : withRenames.computeIfAbsent(result.id, id -> ReplacedField.declareAsRenames(acceptedRenames, result));
    }

    /**
     * Encodes a state or a command's result for a caller with another schema. Callers do not know the history, so the
     * leader converts or refuses the value if the history affects the result.
     */
    public byte[] forCaller(VersionedCodec codec, byte[] value, ValueSchema writer, long callersId) {
        Reading reading = readingOf(codec, writer, Mode.LENIENT);
        if (reading == null) {
            return writer.inline(value);
        }
        ValueSchema callers = recorded.schemas.get(callersId);
        Reading caller = callers == null ? null : readingOf(codec, callers, Mode.LENIENT);
        if (callers != null
                && caller != null
                && codec.equals(recorded.own.state)
                && reading.conversion.functions.isEmpty()
                && (callersId == codec.schema.id
                        ? recorded.history.retiredVersions().contains(recorded.own.id)
                        : !caller.entry.isLive())) {
            refuse(lostRenames.computeIfAbsent(
                    new Caller(codec, writer.id, callersId), key -> lostRenames(writer, callers)));
        }
        if (callers != null && caller != null && callersId != codec.schema.id) {
            Optional<SchemaToSchemaValueConverter> conversion = olderCallers.computeIfAbsent(
                    new Caller(codec, writer.id, callersId), key -> toOlderCaller(reading, caller));
            if (conversion.isPresent()) {
                return conversion.get().convert(value, writer, callers);
            }
        }
        boolean canReadOwn = caller == null || caller.conversion.functions.isEmpty();
        boolean isLossless = callersId == codec.schema.id || reading.conversion.problems.isEmpty();
        if (!canReadOwn
                || !isLossless
                || reading.conversion.hasSameEffect(codec.conversionFrom(writer, Mode.LENIENT))) {
            return writer.inline(value);
        }
        try {
            return codec.schema.inline(reading.conversion.convert(value, writer, codec.schema));
        } catch (Throwable e) {
            // The application's functions may throw anything, which must not stop the replica.
            throw new IllegalArgumentException(EntityStringValidator.describe(e), e);
        }
    }

    /** Describes the fields of a retired schema that may have been renamed by a declaration which is deleted by now. */
    private List<String> lostRenames(ValueSchema writer, ValueSchema retired) {
        SchemaTypeNode written = withAcceptedRenames(writer).type;
        return unknownFields(written, retired.type).isEmpty()
                ? List.of()
                : unknownFields(retired.type, written).stream()
                        .map(field -> "The declaration for " + field + " was deleted")
                        .toList();
    }

    private static Set<String> unknownFields(SchemaTypeNode from, SchemaTypeNode to) {
        return new SchemaToSchemaValueConverter(from, to, Mode.DECLARED_ONLY, List.of()).unknownFields;
    }

    /** Returns a conversion for a caller that might miss a later function, or apply one of its own a second time. */
    private Optional<SchemaToSchemaValueConverter> toOlderCaller(Reading writer, Reading caller) {
        SchemaNotes written = new SchemaNotes(writer.entry.notes());
        SchemaNotes wanted = new SchemaNotes(caller.entry.notes());
        Set<String> types = wanted.typesReplacedBy(written.generation);
        boolean hasPassed = written.hasPassedFunctionsOf(wanted)
                && !writer.conversion.convertsRemovedSubtype()
                && writer.conversion.functions.keySet().equals(caller.conversion.functions.keySet());
        return types.isEmpty() && !hasPassed
                ? Optional.empty()
                : Optional.of(new SchemaToSchemaValueConverter(
                        recorded.schemaOf(writer.entry).type,
                        recorded.schemaOf(caller.entry).type,
                        Mode.LENIENT,
                        List.of(),
                        new ConversionFacts(Map.of(), written.addedFields, types)));
    }

    private @Nullable Reading readingOf(VersionedCodec codec, ValueSchema writer, Mode mode) {
        return recorded.schemas.containsKey(writer.id)
                ? readings.computeIfAbsent(new Key(codec, writer.id, mode), this::newReading)
                        .orElse(null)
                : null;
    }

    private Optional<Reading> newReading(Key key) {
        return recorded.history.entries().stream()
                .filter(entry -> entry.schemaId() == key.writer && key.codec.equals(recorded.codecOf(entry.role())))
                .findFirst()
                .map(entry -> Objects.requireNonNull(recorded.historyOf(entry.role())))
                .flatMap(role -> Optional.ofNullable(role.find(key.writer))
                        .map(entry -> new Reading(
                                entry,
                                role.conversionOf(entry, key.mode),
                                // Deployments are checked only against live schemas, but callers may send retired ones.
                                entry.isLive()
                                        ? List.of()
                                        : role.inconsistenciesOf(entry, recorded.declarationsFor(entry)))));
    }

    static void refuse(Collection<String> reasons) {
        if (!reasons.isEmpty()) {
            throw new IllegalArgumentException(String.join(". ", reasons));
        }
    }
}
