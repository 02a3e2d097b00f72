package dev.coracle.entities.internal.schema;

import dev.coracle.entities.internal.conversion.ReplacedField;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter.Mode;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.SchemaHistory.Entry;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The schemas with which a shard has emitted events to one topic. The shard does not know which of them are still
 * waiting, so a missing declaration fails the affected event instead of the deployment. Thread-safe.
 */
final class TopicHistory {
    private final String topic;
    private final List<Entry> entries;
    private final VersionedCodec codec;
    private final RoleHistory history;
    private final Map<Long, SchemaToSchemaValueConverter> checked = new ConcurrentHashMap<>();

    TopicHistory(String topic, List<Entry> entries, Map<Long, ValueSchema> schemas, VersionedCodec codec) {
        this.topic = topic;
        this.entries = entries;
        this.codec = codec;
        // A schema that returns after others may have a new meaning, just like a retired schema.
        List<Entry> known = entries.stream()
                .map(entry -> isOwn(entry) && entries.indexOf(entry) < entries.size() - 1 ? entry.retired() : entry)
                .toList();
        history = new RoleHistory(
                known,
                entry -> Objects.requireNonNull(schemas.get(entry.schemaId())),
                codec,
                codec.schema.id,
                Mode.STRICT,
                entries.stream().anyMatch(this::isOwn));
    }

    private boolean isOwn(Entry entry) {
        return entry.schemaId() == codec.schema.id;
    }

    /** Converts an event to the running version's schema, or throws if the result is not determined. */
    byte[] convert(byte[] event, ValueSchema writer) {
        return checked.computeIfAbsent(writer.id, id -> conversionFrom(writer)).convert(event, writer, codec.schema);
    }

    private SchemaToSchemaValueConverter conversionFrom(ValueSchema writer) {
        Entry entry = history.find(writer.id);
        if (entry == null) {
            return codec.conversionFrom(writer, Mode.STRICT);
        }
        ShardValueReader.refuse(refusalsOf(entry));
        return history.conversionOf(entry);
    }

    private List<String> refusalsOf(Entry entry) {
        SchemaToSchemaValueConverter conversion = history.conversionOf(entry);
        Set<String> declared = new HashSet<>(conversion.declarations);
        declared.addAll(history.restoredNamesOf(entry));
        List<String> refusals = new ArrayList<>(history.deletedDeclarationsOf(entry, declared, false));
        for (ReplacedField rename : new SchemaNotes(entry.notes()).renames) {
            if (!keepsAssumption(rename, conversion)
                    && !conversion.declarations.contains(rename.formerType())
                    && !conversion.declarations.contains(rename.formerType() + "." + rename.formerName())) {
                refusals.add(rename.refusal());
            }
        }
        return refusals;
    }

    /** Returns true if a field whose rename was assumed still reaches the field that has its later name or data. */
    private boolean keepsAssumption(ReplacedField earlier, SchemaToSchemaValueConverter conversion) {
        ReplacedField current = conversion.assumedRenames.get(earlier.formerType() + "." + earlier.formerName());
        return earlier.equals(current)
                || codec.schema.type.typesNamed(current == null ? earlier.type() : current.type()).stream()
                        .allMatch(type -> !type.drops(earlier.name())
                                && type.fields.stream()
                                        .filter(field -> field.name().equals(earlier.name())
                                                || field.formerNames().contains(earlier.name()))
                                        .allMatch(field ->
                                                current != null && field.name().equals(current.name())));
    }

    /** Returns the entries to record. The running version's schema comes last. */
    List<Entry> withOwnVersion() {
        List<Entry> next = new ArrayList<>();
        for (Entry entry : entries) {
            if (!isOwn(entry)) {
                SchemaToSchemaValueConverter conversion = history.conversionOf(entry);
                next.add(
                        conversion.problems.isEmpty() && refusalsOf(entry).isEmpty()
                                ? new Entry(
                                        topic,
                                        entry.schemaId(),
                                        false,
                                        true,
                                        List.copyOf(conversion.declarations),
                                        history.notesOf(entry))
                                : new Entry(
                                        topic,
                                        entry.schemaId(),
                                        false,
                                        true,
                                        entry.declarations(),
                                        history.notesOf(entry.retired())));
            }
        }
        next.add(new Entry(topic, codec.schema.id, false, true, List.of(), history.ownNotes()));
        return next;
    }
}
