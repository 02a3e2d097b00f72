package dev.coracle.entities.internal.schema;

import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter.Mode;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.SchemaHistory.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The schemas with which a shard has emitted events to one topic. The shard does not know which of them are still
 * waiting, so a missing declaration fails the affected event instead of the deployment. Thread-safe.
 */
final class TopicHistory {
    /** The ID in the tags of the running version's events. A schema that returns with a new meaning gets a new ID. */
    final long ownId;

    final RoleHistory history;

    private final String topic;
    private final List<Entry> entries;
    private final Map<Long, ValueSchema> schemas;
    private final VersionedCodec codec;
    private final DeferredSchemaCheck check;
    private final Map<Long, SchemaToSchemaValueConverter> checked = new ConcurrentHashMap<>();

    TopicHistory(
            String topic,
            List<Entry> entries,
            Map<Long, ValueSchema> schemas,
            VersionedCodec codec,
            RecordedSchemas values) {
        boolean isRollback = values.history.versions().contains(values.own.id)
                && !values.history.retiredVersions().contains(values.own.id);
        this.topic = topic;
        this.entries = entries;
        this.schemas = schemas;
        this.codec = codec;
        ownId = entries.stream()
                .filter(entry -> schemaOf(entry).id == codec.schema.id)
                .reduce((first, second) -> second)
                .map(entry -> !isRollback && hasNewMeaning(entry) ? codec.schema.id + entries.size() : entry.schemaId())
                .orElse(codec.schema.id);
        history = new RoleHistory(
                entries,
                this::schemaOf,
                codec,
                ownId,
                Mode.STRICT,
                entries.stream().anyMatch(this::isOwn));
        check = new DeferredSchemaCheck(
                history, values.own.id, entry -> history.conversionOf(entry).declarations, entry -> false);
    }

    /** Returns true if functions have replaced a schema, and have then led back to its layout. */
    private boolean hasNewMeaning(Entry own) {
        Entry last = entries.get(entries.size() - 1);
        return !new SchemaNotes(own.notes())
                        .typesReplacedBy(new SchemaNotes(last.notes()).generation)
                        .isEmpty()
                && codec.conversionFrom(schemaOf(last), Mode.DECLARED_ONLY)
                        .problems
                        .isEmpty()
                && (schemaOf(last).type.hasSameStructure(codec.schema.type)
                        || !codec.conversionFrom(schemaOf(last), Mode.DECLARED_ONLY)
                                .functions
                                .isEmpty());
    }

    private ValueSchema schemaOf(Entry entry) {
        return Objects.requireNonNull(schemas.get(entry.schemaId()));
    }

    private boolean isOwn(Entry entry) {
        return entry.schemaId() == ownId;
    }

    /** Converts an event to the running version's schema, or throws if the result is not determined. */
    byte[] convert(byte[] event, long writerId, ValueSchema writer) {
        return checked.computeIfAbsent(writerId, id -> conversionFrom(id, writer))
                .convert(event, writer, codec.schema);
    }

    private SchemaToSchemaValueConverter conversionFrom(long writerId, ValueSchema writer) {
        Entry entry = history.find(writerId);
        SchemaToSchemaValueConverter conversion =
                entry == null ? codec.conversionFrom(writer, Mode.STRICT) : history.conversionOf(entry);
        VersionedCodec.refuse(entry == null ? conversion.ambiguities.possiblyNewer : check.refusalsOf(entry));
        VersionedCodec.refuse(conversion.ambiguities.forgottenRevisions);
        if (entry == null) {
            VersionedCodec.refuseRenames(conversion, List.of());
        }
        return conversion;
    }

    /** Returns the entries to record. The running version's schema comes last. */
    List<Entry> withOwnVersion() {
        List<Entry> next = new ArrayList<>();
        entries.stream().filter(entry -> !isOwn(entry)).map(check::updated).forEach(next::add);
        next.add(new Entry(topic, ownId, false, true, List.of(), history.ownNotes()));
        return next;
    }
}
