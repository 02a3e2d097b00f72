package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.util.List;
import java.util.Map;

/**
 * The stored schemas of a shard's events.
 *
 * @param topics maps a topic's name to its schemas, with that of the most recent leader last
 * @param untagged maps a topic's name to the ID of the schema of its events without a tag, if that schema is known
 * @param isTagged whether leaders tag events. Until then, each topic has only its untagged schema
 * @param unrecordedVersion the ID of the last version that led the shard before events had tags, or 0
 */
public record EventSchemaHistory(
        Map<String, List<SchemaHistory.Entry>> topics,
        Map<String, Long> untagged,
        boolean isTagged,
        long unrecordedVersion) {
    /** The level from which events may have tags. */
    public static final int LEVEL = 10;

    public static final Codec<EventSchemaHistory> CODEC = Codec.records(EventSchemaHistory.class);
    public static final EventSchemaHistory NONE = new EventSchemaHistory(Map.of(), Map.of(), false, 0);
}
