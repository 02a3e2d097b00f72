package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.util.List;
import java.util.Map;

/**
 * The row that lists the schemas with which a shard's values were written. Each schema itself has a row of its own.
 *
 * @param current the ID of the version of the application's types that led the shard last, or 0 if there is none
 * @param isTagged whether leaders write values with {@linkplain SchemaTaggedValue tags}
 * @param versions the IDs of all versions that have led the shard, in the order in which they first did
 * @param retiredVersions the IDs of the versions whose values a migration has rewritten
 * @param tables maps each name that a table has ever had to the name in the keys of that table's rows
 */
public record SchemaHistory(
        long current,
        boolean isTagged,
        List<Entry> entries,
        List<Long> versions,
        List<Long> retiredVersions,
        Map<String, String> tables) {
    public static final Codec<SchemaHistory> CODEC = Codec.records(SchemaHistory.class);
    public static final SchemaHistory NONE = new SchemaHistory(0, false, List.of(), List.of(), List.of(), Map.of());

    // The roles of values. All except the first are followed by the name of a class, table or task type.
    public static final String STATE = "state";
    public static final String REQUEST = "request ";
    public static final String RESULT = "result of ";
    public static final String ROW = "row of ";
    public static final String KEY = "key of ";
    public static final String TASK = "task ";

    /**
     * One schema of one role.
     *
     * @param isUntagged whether this is the role's schema for values without a tag. Each role has at most one
     * @param isLive whether stored values may have this schema, so that a new version must be able to read the schema
     * @param declarations the types and fields for which the current version needs a declaration to read the schema
     * @param unknownFields the fields that the current version does not have, because that version is a rollback
     */
    public record Entry(
            String role,
            long schemaId,
            boolean isUntagged,
            boolean isLive,
            List<String> declarations,
            List<String> unknownFields) {
        public Entry(String role, long schemaId, boolean isUntagged, boolean isLive) {
            this(role, schemaId, isUntagged, isLive, List.of(), List.of());
        }

        /** Returns a copy of this entry for a schema that no stored value has. */
        public Entry retired() {
            return new Entry(role, schemaId, isUntagged, false);
        }
    }
}
