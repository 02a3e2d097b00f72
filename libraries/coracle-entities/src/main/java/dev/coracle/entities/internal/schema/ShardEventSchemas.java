package dev.coracle.entities.internal.schema;

import dev.coracle.effects.Topic;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.EventSchemaHistory;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.SchemaHistory.Entry;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.rows.RowSource;
import dev.coracle.internal.foundation.extension.SchemaRecordingStateMachine.SchemaStore;
import dev.coracle.internal.foundation.records.WrappedRecordCodecs;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Tags the events of one shard with their schemas, and converts them for their publishers. An event with the first
 * recorded schema of its topic needs no tag. Publishers' threads call {@link #convert}.
 */
public final class ShardEventSchemas {
    /** Bounds the history of an application that derives the names of topics from its data. */
    private static final int MAX_TOPICS_WITHOUT_PUBLISHER = 64;

    private record Stored(
            RecordedSchemas values,
            EventSchemaHistory history,
            Map<Long, ValueSchema> schemas,
            Map<List<Object>, TopicHistory> cache) {
        TopicHistory of(String topic, VersionedCodec codec) {
            return cache.computeIfAbsent(
                    List.of(topic, codec),
                    key -> new TopicHistory(
                            topic, history.topics().getOrDefault(topic, List.of()), schemas, codec, values));
        }

        long ownId(String topic, VersionedCodec codec) {
            return history.topics().containsKey(topic) ? of(topic, codec).ownId : codec.schema.id;
        }

        /**
         * Returns the ID of the schema of a topic's untagged events, or 0 if it is unknown. Events from before the history
         * have the running version's schema, unless it has a revision, or the stored values or the host's directory show
         * that it has changed.
         */
        long untaggedId(String topic, VersionedCodec codec, Set<String> changedSinceUpgrade) {
            Long id = history.untagged().get(topic);
            if (id != null) {
                return id;
            }
            if (codec.schema.hasRevisions || changedSinceUpgrade.contains(topic)) {
                return 0;
            }
            boolean isUnchanged = history.topics().containsKey(topic)
                    ? history.unrecordedVersion() == values.own.id || isRollbackFromRevisions(topic)
                    : !values.addsFunctionFor(codec.schema) && !values.movesFieldsOf(codec.schema);
            return isUnchanged ? ownId(topic, codec) : 0;
        }

        private boolean isRollbackFromRevisions(String topic) {
            return values.history.versions().contains(values.own.id)
                    && history.topics().getOrDefault(topic, List.of()).stream()
                            .allMatch(entry -> Objects.requireNonNull(schemas.get(entry.schemaId())).hasRevisions);
        }
    }

    private final SchemaVersion own;

    /** The codecs of the host's publishers, and of other topics to which this replica has emitted records. */
    private final Map<String, VersionedCodec> topics = new ConcurrentSkipListMap<>();

    private volatile Stored stored;
    private volatile Set<String> changedSinceUpgrade = Set.of();
    private volatile boolean isOnHost;
    private volatile boolean isRecorded;

    ShardEventSchemas(SchemaVersion own) {
        this.own = own;
        stored = new Stored(RecordedSchemas.empty(own), EventSchemaHistory.NONE, Map.of(), new ConcurrentHashMap<>());
    }

    void setStore(SchemaStore store) {
        changedSinceUpgrade = store.topicsChangedSinceUpgrade();
        for (Topic<?> topic : store.topics()) {
            VersionedCodec codec = own.eventsOf(topic);
            if (codec != null) {
                topics.put(topic.name(), codec);
            }
        }
        isOnHost = true;
    }

    void load(RowSource rows, RecordedSchemas values) {
        EventSchemaHistory history = Objects.requireNonNullElse(
                rows.get(RowKeys.eventSchemas(), EventSchemaHistory.CODEC), EventSchemaHistory.NONE);
        Map<Long, ValueSchema> schemas = new HashMap<>();
        history.topics().values().stream()
                .flatMap(List::stream)
                .map(Entry::schemaId)
                .forEach(id -> schemas.put(
                        id, ValueSchema.withId(id, () -> Objects.requireNonNull(rows.get(RowKeys.schema(id))))));
        stored = new Stored(values, history, schemas, new ConcurrentHashMap<>());
        isRecorded = false;
    }

    /** Returns false if the leader must first log {@link #rowsToRecord}. */
    public boolean isRecorded() {
        if (!isRecorded) {
            isRecorded = topics.entrySet().stream().allMatch(topic -> isRecorded(topic.getKey(), topic.getValue()));
        }
        return isRecorded;
    }

    private boolean isRecorded(String topic, VersionedCodec codec) {
        List<Entry> entries = stored.history.topics().get(topic);
        return entries != null
                && stored.history.isTagged()
                && entries.get(entries.size() - 1).schemaId() == stored.ownId(topic, codec);
    }

    /** Returns the rows that add the running version's schemas to the history. The history's own row comes last. */
    public List<Batch.Write> rowsToRecord() {
        if (topics.isEmpty()) {
            return List.of();
        }
        List<Batch.Write> rows = new ArrayList<>();
        EventSchemaHistory before = stored.history;
        EventSchemaHistory next = new EventSchemaHistory(
                new HashMap<>(before.topics()),
                new HashMap<>(before.untagged()),
                true,
                before.isTagged() ? before.unrecordedVersion() : stored.values.history.current());
        topics.forEach((topic, codec) -> {
            rows.add(new Batch.Write(RowKeys.schema(stored.ownId(topic, codec)), codec.schema.bytes));
            next.topics().put(topic, stored.of(topic, codec).withOwnVersion());
            next.untagged().put(topic, stored.untaggedId(topic, codec, changedSinceUpgrade));
            next.untagged().remove(topic, 0L);
        });
        rows.add(new Batch.Write(RowKeys.eventSchemas(), EventSchemaHistory.CODEC.encode(next)));
        return rows;
    }

    /** Returns the topics for whose events the running version adds a function. */
    List<String> topicsWithNewFunctions(RecordedSchemas values) {
        return topics.entrySet().stream()
                .filter(topic -> values.addsFunctionFor(topic.getValue().schema))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns the histories of the topics for which the running version has a new schema. */
    List<RoleHistory> changedTopics() {
        Stored known = stored;
        return topics.entrySet().stream()
                .map(topic -> known.of(topic.getKey(), topic.getValue()).history)
                .filter(history -> history.previous != null && history.find(history.ownId) == null)
                .toList();
    }

    /** Returns the stored form of an encoded event. */
    public byte[] tag(Topic<?> topic, byte[] event) {
        VersionedCodec codec = isOnHost && event.length > 0 ? own.eventsOf(topic) : null;
        if (codec == null) {
            return event;
        }
        if (Math.max(topics.size(), stored.history.topics().size()) < MAX_TOPICS_WITHOUT_PUBLISHER
                && topics.putIfAbsent(topic.name(), codec) == null) {
            isRecorded = false;
        }
        long id = stored.ownId(topic.name(), codec);
        if (stored.history.untagged().getOrDefault(topic.name(), 0L) == id) {
            return event;
        }
        return stored.schemas.containsKey(id) ? SchemaTaggedValue.byId(id, event) : codec.schema.inline(event);
    }

    /** Converts a stored event to the encoding of a publisher's codec, or throws if its meaning is not determined. */
    public byte[] convert(Topic<?> topic, byte[] event) {
        Stored known = stored;
        SchemaTaggedValue tagged = new SchemaTaggedValue(event);
        // The bytes of a custom codec may begin like a tag, but do not continue with the hash of a schema.
        ValueSchema tag = tagged.isInline() && ValueSchema.hash(tagged.schema()) == tagged.schemaId()
                ? ValueSchema.of(tagged)
                : known.schemas.get(tagged.schemaId());
        byte[] value = tag == null ? event : tagged.value();
        VersionedCodec codec = own.eventsOf(topic);
        if (codec == null || value.length == 0) {
            return value;
        }
        long id = tag == null ? known.untaggedId(topic.name(), codec, changedSinceUpgrade) : tagged.schemaId();
        if (id == known.ownId(topic.name(), codec)) {
            return value;
        }
        ValueSchema writer = tag == null ? known.schemas.get(id) : tag;
        if (writer == null) {
            throw new IllegalArgumentException("it was stored without a schema before level 10, and its record has"
                    + " changed since. Publish it with the version of the application that emitted it");
        }
        return WrappedRecordCodecs.mapRecords(
                topic.codec(), value, bytes -> known.of(topic.name(), codec).convert(bytes, id, writer));
    }
}
