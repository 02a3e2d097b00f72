package dev.coracle.entities.internal.format;

import dev.coracle.Codec;
import java.util.List;
import java.util.Map;

/**
 * The stored record of a shard's index on one field.
 *
 * @param id the number in the keys of the index's rows
 * @param cursor the row at which building or dropping continues
 * @param visited the number of rows that the current phase has processed
 */
public record FieldIndex(String field, long id, Phase phase, byte[] cursor, long visited) {
    public static final Codec<List<FieldIndex>> LIST = Codec.list(Codec.records(FieldIndex.class));

    /** Every leader maintains an index until the index enters {@code DROPPING}, which is final. */
    public enum Phase {
        BUILDING,
        COMPLETE,
        DROPPING
    }

    /** The number of states that an index has processed, by the ID of their schema. Untagged states have the ID 0. */
    public record StateCounts(Map<Long, Long> bySchema) {
        public static final Codec<StateCounts> CODEC = Codec.records(StateCounts.class);
    }

    /** Returns true for the keys of the list of indexes and of their counts. */
    public static boolean isMetadata(byte[] key) {
        return key[0] == RowKeys.FIELD_INDEXES && key.length <= 1 + Long.BYTES;
    }

    /** Returns the key of the row that lists a shard's indexes. */
    public static byte[] listRow() {
        return RowKeys.all(RowKeys.FIELD_INDEXES);
    }

    /** Returns the prefix of this index's rows, which is also the key of its {@link StateCounts}. */
    public byte[] prefix() {
        return RowKeys.with(listRow(), id);
    }

    public byte[] prefix(long valueHash) {
        return RowKeys.with(prefix(), valueHash);
    }

    public FieldIndex at(Phase nextPhase, byte[] nextCursor, long nextVisited) {
        return new FieldIndex(field, id, nextPhase, nextCursor, nextVisited);
    }
}
