package dev.coracle.wal.internal;

import org.jspecify.annotations.Nullable;

/** The type of a record in the write-ahead log. */
public enum RecordType {
    /**
     * Application-defined bytes that were given when the log was created, and are repeated in each segment's header.
     */
    METADATA(1),
    /** A record that contains one Raft log entry. */
    ENTRY(2),
    /** A record that contains the Raft hard state: term, vote and commit index. */
    STATE(3),
    /** The first record of a segment, which contains the checksum of all data in the earlier segments. */
    CHECKSUM(4),
    /** A record that contains the index, term and configuration of a durable snapshot. */
    SNAPSHOT(5);

    private static final RecordType[] VALUES = values();

    private final int number;

    RecordType(int number) {
        this.number = number;
    }

    /** Returns the number that represents this record type on disk. */
    public int number() {
        return number;
    }

    /** Returns the record type with the given on-disk number, or null if there is none. */
    public static @Nullable RecordType of(long number) {
        return number < 1 || number > VALUES.length ? null : VALUES[(int) number - 1];
    }
}
