package dev.coracle.entities.internal.schema;

import static dev.coracle.entities.internal.schema.VersionedCodec.refuse;
import static dev.coracle.entities.internal.schema.VersionedCodec.refuseRenames;

import dev.coracle.entities.internal.conversion.ConversionFacts;
import dev.coracle.entities.internal.conversion.MergedTypesCheck;
import dev.coracle.entities.internal.conversion.MissingRevisionCheck;
import dev.coracle.entities.internal.conversion.ReplacedField;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter.Mode;
import dev.coracle.entities.internal.conversion.SchemaTypeNode;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.format.SchemaHistory.Entry;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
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
    private final Set<ReplacedField> acceptedRenames;

    // The keys of these caches are limited to recorded schemas and those of the running version.
    private final Map<Key, Optional<Reading>> readings = new ConcurrentHashMap<>();
    private final Map<Caller, Optional<SchemaToSchemaValueConverter>> olderCallers = new ConcurrentHashMap<>();
    private final Map<Caller, List<String>> lostRenames = new ConcurrentHashMap<>();
    private final Map<Long, ValueSchema> withRenames = new ConcurrentHashMap<>();

    ShardValueReader(RecordedSchemas recorded) {
        this.recorded = recorded;
        acceptedRenames = SchemaNotes.renamesOf(recorded.history.entries());
        if (recorded.history.current() == recorded.own.id) {
            // A history without notes does not list its accepted renames.
            recorded.history.entries().stream()
                    .filter(Entry::isLive)
                    .map(recorded::conversionOf)
                    .filter(Objects::nonNull)
                    .forEach(conversion -> acceptedRenames.addAll(conversion.assumedRenames.values()));
        }
    }

    @Nullable
    Object decode(VersionedCodec codec, byte[] value, ValueSchema writer, Mode mode) {
        if (mode == Mode.LENIENT) {
            requireKnownRenames(codec, writer, codec.schema);
        }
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
        if (reading == null && !conversion.problems.isEmpty() && !recorded.convertsJdkRows()) {
            conversion = codec.unreservedConversionFrom(writer, mode);
        }
        refuse(reading == null ? conversion.ambiguities.possiblyNewer : reading.refusals);
        if (!conversion.ambiguities.possiblyWidened.isEmpty()
                && codec.equals(recorded.own.requests)
                && isUnknownCommand(writer)) {
            refuse(conversion.ambiguities.possiblyWidened);
        }
        if (reading == null) {
            refuseRenames(conversion, acceptedRenames);
        }
        return conversion;
    }

    /** Returns true if the shard has run a command from before a function, but never with the given schema. */
    private boolean isUnknownCommand(ValueSchema request) {
        return !recorded.schemas.containsKey(request.id)
                && request.type.fieldNames().stream()
                        .map(name -> recorded.historyOf(SchemaHistory.REQUEST + name))
                        .anyMatch(role -> role != null && role.hasAddedFunction());
    }

    /** Checks that an imported value needs no assumption that the shard has not accepted for its own values. */
    void requireImportable(VersionedCodec codec, ValueSchema writer, Mode mode) {
        SchemaToSchemaValueConverter conversion = conversion(codec, writer, mode);
        refuse(conversion.replacedFields.stream()
                .filter(field -> !acceptedRenames.contains(field) || !conversion.assumedRenames.containsValue(field))
                .map(ReplacedField::refusal)
                .toList());
        if (readingOf(codec, writer, mode) == null) {
            refuse(conversion.ambiguities.possiblyOlder);
            refuse(new MergedTypesCheck(true).add(conversion, List.of()).problems());
            refuse(new MissingRevisionCheck().add(conversion).skippedFunctions());
        }
    }

    /** Returns the schema to send with a value. It declares the renames that the shard has accepted. */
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
            return withAcceptedRenames(writer).inline(value);
        }
        ValueSchema callers = recorded.schemas.get(callersId);
        Reading caller = callers == null ? null : readingOf(codec, callers, Mode.LENIENT);
        if (callers != null) {
            requireKnownRenames(codec, writer, callers);
        }
        if (callers != null && caller != null && callersId != codec.schema.id) {
            Optional<SchemaToSchemaValueConverter> conversion = olderCallers.computeIfAbsent(
                    new Caller(codec, writer.id, callersId), key -> toOlderCaller(reading, caller));
            if (conversion.isPresent()) {
                return conversion.get().convert(value, writer, callers);
            }
        }
        boolean canReadOwn = caller == null || caller.conversion.functions.isEmpty();
        if (caller != null && callersId != codec.schema.id && needsHistory(codec, reading, caller)) {
            throw new IllegalArgumentException("its schema does not show which of the caller's functions it needs");
        }
        boolean isLossless = callersId == codec.schema.id || reading.conversion.problems.isEmpty();
        if (!canReadOwn
                || !isLossless
                || reading.conversion.hasSameEffect(codec.conversionFrom(writer, Mode.LENIENT))) {
            return withAcceptedRenames(writer).inline(value);
        }
        try {
            return codec.schema.inline(reading.conversion.convert(value, writer, codec.schema));
        } catch (Throwable e) {
            // The application's functions may throw anything, which must not stop the replica.
            throw new IllegalArgumentException(EntityStringValidator.describe(e), e);
        }
    }

    /** Returns true if a caller must apply a function that only the shard's notes identify. */
    private boolean needsHistory(VersionedCodec codec, Reading writer, Reading caller) {
        SchemaToSchemaValueConverter inferred = codec.conversionFrom(recorded.schemaOf(writer.entry), Mode.LENIENT);
        return new SchemaNotes(writer.entry.notes())
                .typesReplacedBy(new SchemaNotes(caller.entry.notes()).generation).stream()
                        .anyMatch(type -> !inferred.functionsOf(type).equals(writer.conversion.functionsOf(type))
                                || (!writer.conversion.functionsOf(type).isEmpty()
                                        && hasSameLayout(type, writer, caller)));
    }

    private boolean hasSameLayout(String typeName, Reading writer, Reading caller) {
        List<SchemaTypeNode> wanted = recorded.schemaOf(caller.entry).type.typesNamed(typeName);
        return recorded.schemaOf(writer.entry).type.typesNamed(typeName).stream()
                .anyMatch(written -> wanted.stream().anyMatch(written::hasSameStructure));
    }

    /** Refuses a retired reader whose field may have been renamed by a declaration that is deleted by now. */
    private void requireKnownRenames(VersionedCodec codec, ValueSchema writer, ValueSchema reader) {
        Reading written = readingOf(codec, writer, Mode.LENIENT);
        Reading wanted = readingOf(codec, reader, Mode.LENIENT);
        if (written != null
                && wanted != null
                && written.conversion.functions.isEmpty()
                && (reader.id == codec.schema.id
                        ? recorded.history.retiredVersions().contains(recorded.own.id)
                        : !wanted.entry.isLive())) {
            refuse(lostRenames.computeIfAbsent(
                    new Caller(codec, writer.id, reader.id), key -> lostRenames(writer, wanted.entry)));
        }
    }

    private List<String> lostRenames(ValueSchema writer, Entry retired) {
        SchemaTypeNode wanted = recorded.schemaOf(retired).type;
        if (unknownFields(writer.type, wanted).isEmpty()) {
            return List.of();
        }
        Set<String> lost = new TreeSet<>(unknownFields(wanted, writer.type));
        if (retired.role().startsWith(SchemaHistory.RESULT)) {
            // Removing a result's field needs no declaration.
            Set<String> former = new SchemaNotes(retired.notes()).formerFields;
            former.addAll(retired.declarations());
            lost.retainAll(former);
        }
        new SchemaToSchemaValueConverter(wanted, writer.type, Mode.STRICT, List.of())
                .assumedRenames.entrySet().stream()
                        .filter(rename -> acceptedRenames.contains(rename.getValue()))
                        .forEach(rename -> lost.remove(rename.getKey()));
        return lost.stream()
                .map(field -> "The declaration for " + field + " was deleted")
                .toList();
    }

    private static Set<String> unknownFields(SchemaTypeNode from, SchemaTypeNode to) {
        return new SchemaToSchemaValueConverter(from, to, Mode.DECLARED_ONLY, List.of()).unknownFields;
    }

    /** Returns a conversion for a caller that might miss a default or a later function, or apply one of its own again. */
    private Optional<SchemaToSchemaValueConverter> toOlderCaller(Reading writer, Reading caller) {
        SchemaNotes written = new SchemaNotes(writer.entry.notes());
        SchemaNotes wanted = new SchemaNotes(caller.entry.notes());
        Set<String> types = wanted.typesReplacedBy(written.generation);
        boolean hasPassed = written.hasPassedFunctionsOf(wanted)
                && !writer.conversion.convertsRemovedSubtype()
                && writer.conversion.functions.keySet().equals(caller.conversion.functions.keySet());
        boolean needsDefaults = !written.addedFields.isEmpty()
                && written.generation == wanted.generation
                && !writer.conversion.convertsRemovedSubtype()
                && writer.conversion.functions.equals(caller.conversion.functions);
        return types.isEmpty() && !hasPassed && !needsDefaults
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
                                recorded.checkOfRetired(role).refusalsOf(entry))));
    }
}
