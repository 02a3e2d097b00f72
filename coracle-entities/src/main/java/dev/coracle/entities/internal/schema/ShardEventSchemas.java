package dev.coracle.entities.internal.schema;

import dev.coracle.effects.SchemaRecordingStateMachine;
import dev.coracle.effects.Topic;
import dev.coracle.entities.internal.conversion.SchemaToSchemaValueConverter.Mode;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.EventSchemaHistory;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.SchemaHistory.Entry;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.rows.RowSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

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
            Map<String, TopicHistory> cache) {
        TopicHistory of(String topic, VersionedCodec codec) {
            return cache.computeIfAbsent(
                    topic,
                    name -> new TopicHistory(name, history.topics().getOrDefault(name, List.of()), schemas, codec));
        }
    }

    private final SchemaVersion own;

    /** The codecs of the host's publishers, and of other topics to which this replica has emitted records. */
    private final Map<String, VersionedCodec> topics = new ConcurrentSkipListMap<>();

    private volatile Stored stored;
    private volatile boolean isOnHost;
    private volatile boolean isRecorded;
    private boolean usesTags;

    ShardEventSchemas(SchemaVersion own) {
        this.own = own;
        stored = new Stored(RecordedSchemas.empty(own), EventSchemaHistory.NONE, Map.of(), new ConcurrentHashMap<>());
    }

    void setPublishedTopics(List<Topic<?>> published) {
        for (Topic<?> topic : published) {
            VersionedCodec codec = codecOf(topic);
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

    /** Sets the cluster's level before the leader builds a batch. */
    public void setLevel(int level) {
        usesTags = isOnHost
                && (level >= EventSchemaHistory.LEVEL
                        || !stored.history.topics().isEmpty());
    }

    /** Returns true if the leader has schemas to record as soon as the cluster's level allows it. */
    public boolean awaitsLevel() {
        return !usesTags && !topics.isEmpty();
    }

    /** Returns false if the leader must first log {@link #rowsToRecord}. */
    public boolean isRecorded() {
        if (usesTags && !isRecorded) {
            isRecorded = topics.entrySet().stream().allMatch(topic -> {
                List<Entry> entries = stored.history.topics().get(topic.getKey());
                return entries != null && entries.get(entries.size() - 1).schemaId() == topic.getValue().schema.id;
            });
        }
        return isRecorded || !usesTags;
    }

    /** Returns the rows that add the running version's schemas to the history. The history's own row comes last. */
    public List<Batch.Write> rowsToRecord() {
        if (!usesTags || topics.isEmpty()) {
            return List.of();
        }
        List<Batch.Write> rows = new ArrayList<>();
        EventSchemaHistory next = new EventSchemaHistory(
                new HashMap<>(stored.history.topics()), new HashMap<>(stored.history.untagged()));
        topics.forEach((topic, codec) -> {
            rows.add(new Batch.Write(RowKeys.schema(codec.schema.id), codec.schema.bytes));
            next.topics().put(topic, stored.of(topic, codec).withOwnVersion());
            ValueSchema untagged = untaggedSchema(stored, topic, codec);
            if (untagged != null) {
                next.untagged().put(topic, untagged.id);
            }
        });
        rows.add(new Batch.Write(RowKeys.eventSchemas(), EventSchemaHistory.CODEC.encode(next)));
        return rows;
    }

    /** Returns the topics whose events the running version is the first to convert, although they have no schema. */
    List<String> topicsThatNeedTags(RecordedSchemas values) {
        return topics.entrySet().stream()
                .filter(topic -> stored.history.topics().isEmpty() && values.addsFunctionFor(topic.getValue().schema))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns the stored form of an encoded event. */
    public byte[] tag(Topic<?> topic, byte[] event) {
        VersionedCodec codec = usesTags && event.length > 0 ? codecOf(topic) : null;
        if (codec == null || stored.history.untagged().getOrDefault(topic.name(), 0L) == codec.schema.id) {
            return event;
        }
        if (Math.max(topics.size(), stored.history.topics().size()) < MAX_TOPICS_WITHOUT_PUBLISHER
                && topics.putIfAbsent(topic.name(), codec) == null) {
            isRecorded = false;
        }
        return stored.schemas.containsKey(codec.schema.id)
                ? SchemaTaggedValue.byId(codec.schema.id, event)
                : codec.schema.inline(event);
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
        VersionedCodec codec = codecOf(topic);
        if (codec == null || value.length == 0) {
            return value;
        }
        ValueSchema writer = tag == null ? untaggedSchema(known, topic.name(), codec) : tag;
        if (writer == null) {
            throw new IllegalArgumentException("it was stored without a schema before level 10, and its record has been"
                    + " migrated since. Publish it with the version of the application that emitted it");
        }
        return writer.id == codec.schema.id
                ? value
                : SchemaRecordingStateMachine.mapRecords(
                        topic.codec(),
                        value,
                        bytes -> known.of(topic.name(), codec).convert(bytes, writer));
    }

    /** Events from before level 10 have the running version's schema, unless that version has added a function. */
    private static @Nullable ValueSchema untaggedSchema(Stored known, String topic, VersionedCodec codec) {
        Long id = known.history.untagged().get(topic);
        if (id != null) {
            return known.schemas.get(id);
        }
        List<Entry> entries = known.history.topics().get(topic);
        // If the topic's first recorded version has added a function, only a version from before it qualifies.
        boolean isMigrated = entries == null
                ? known.values.addsFunctionFor(codec.schema)
                : !known.values.history.versions().contains(known.values.own.id)
                        || codec.conversionFrom(
                                        Objects.requireNonNull(
                                                known.schemas.get(entries.get(0).schemaId())),
                                        Mode.STRICT)
                                .problems
                                .isEmpty();
        return isMigrated ? null : codec.schema;
    }

    private @Nullable VersionedCodec codecOf(Topic<?> topic) {
        return SchemaRecordingStateMachine.recordClassOf(topic.codec())
                .map(own::eventsOf)
                .orElse(null);
    }
}
