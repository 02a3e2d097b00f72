package dev.coracle.wal.record;

import java.util.Arrays;

/**
 * Determines which entry records in a write-ahead log have not been overwritten by later records. A record with log
 * index N overwrites all earlier records with an index of N or higher. The caller first scans the log and reports each
 * record that overwrites others. It can then read the log again and skip the overwritten records, without holding the
 * log in memory:
 *
 * <pre>
 *   record   1  2  3  4  5  6
 *   index    5  6  7  6  7  8      record 4 overwrites records 2 and 3
 * </pre>
 */
public final class OverwrittenEntryFilter {
    /**
     * The numbers of the records that truncated the log. The parallel array {@code indexes} holds the log index at
     * which each of them truncated it. Both arrays are ascending, because a truncation replaces all earlier ones at the
     * same or a higher index.
     */
    private long[] records = new long[16];

    private long[] indexes = new long[16];
    private int size;
    private int passed;

    private long beginning;
    private long end = Long.MAX_VALUE;

    /**
     * Notes that the given record overwrites all earlier entries from the given index on. Records must be passed in
     * order.
     */
    public void cut(long record, long index) {
        while (size > 0 && Long.compareUnsigned(indexes[size - 1], index) >= 0) {
            size--;
        }
        if (size == records.length) {
            records = Arrays.copyOf(records, 2 * size);
            indexes = Arrays.copyOf(indexes, 2 * size);
        }
        records[size] = record;
        indexes[size] = index;
        size++;
    }

    /**
     * Records that the log starts over after the given record. The given record and all earlier records are discarded.
     */
    public void beginAt(long record) {
        beginning = record;
    }

    /** Excludes the given record and all later records from the log. */
    public void endBefore(long record) {
        end = record;
    }

    /** Prepares for another scan of the log, in which {@link #contains} is called from the first record on. */
    public void rewind() {
        passed = 0;
    }

    /**
     * Checks whether the entry in the given record is still part of the log, that is, was not overwritten later. Call
     * this in ascending record order, after all truncations have been reported with {@link #cut}.
     */
    public boolean contains(long record, long index) {
        while (passed < size && records[passed] <= record) {
            passed++;
        }
        if (record <= beginning || record >= end) {
            return false;
        }
        return passed == size || Long.compareUnsigned(index, indexes[passed]) < 0;
    }
}
