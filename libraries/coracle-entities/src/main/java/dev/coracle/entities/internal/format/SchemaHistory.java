package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.util.List;
import java.util.Map;

/**
 * The stored list of the schemas with which a shard's values were written. The schemas themselves are stored in
 * separate rows. A version ID is a hash of all the schemas of an entity type.
 *
 * @param current the version ID of the shard's most recent leader, or 0 if there is none
 * @param isTagged whether leaders prefix values with {@linkplain SchemaTaggedValue schema tags}
 * @param versions the version IDs of all the shard's leaders so far, in order of first appearance
 * @param retiredVersions the IDs of the versions whose values a migration has rewritten
 * @param tables maps each current or former table name to the name that is stored in the keys of that table's rows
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

    // The names ("roles") that identify each kind of value in the schema history. STATE is a complete name. The others
    // are prefixes, to which the name of a class, table or task type is appended.
    public static final String STATE = "state";
    public static final String REQUEST = "request ";
    public static final String RESULT = "result of ";
    public static final String ROW = "row of ";
    public static final String KEY = "key of ";
    public static final String TASK = "task ";

    /** Precedes a topic's name, and occurs only in the file of {@code checkSchema}. */
    public static final String EVENT = "event of ";

    public SchemaHistory withRetiredVersions(List<Long> ids) {
        return new SchemaHistory(current, isTagged, entries, versions, ids, tables);
    }

    /**
     * A schema for one kind of value (role), such as the state.
     *
     * @param isUntagged whether values without a schema tag are read with this schema. True for at most one entry per
     *     role
     * @param isLive whether stored values may have this schema, so that a new version must be able to read the schema
     * @param declarations the types and fields whose changes the application must declare in order to read this schema
     * @param notes the facts that deployments have recorded about reading this schema; see {@code SchemaNotes}
     */
    public record Entry(
            String role,
            long schemaId,
            boolean isUntagged,
            boolean isLive,
            List<String> declarations,
            List<String> notes) {
        public Entry(String role, long schemaId, boolean isUntagged, boolean isLive) {
            this(role, schemaId, isUntagged, isLive, List.of(), List.of());
        }

        /** Returns a copy of this entry that records that no stored value uses the schema any longer. */
        public Entry retired() {
            return new Entry(role, schemaId, isUntagged, false, declarations, notes);
        }
    }
}
