package dev.coracle.wal.record;

import java.util.Arrays;

/**
 * Determines which entry records of a log have not been overwritten. A record overwrites all earlier entries from its
 * index on. Only those truncation points are stored, so that a second pass can output the log without holding it in
 * memory:
 *
 * <pre>
 *   record   1  2  3  4  5  6
 *   index    5  6  7  6  7  8      record 4 truncates at index 6, so of records 1 to 3 only index 5 survives
 * </pre>
 */
public final class WalSurvivors {
    /**
     * The record numbers of the truncation points, and below them their log indexes. Both ascend, because a deeper
     * truncation replaces earlier ones.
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

    /** Notes that the log restarts after the given record, so that it and all earlier records are discarded. */
    public void beginAt(long record) {
        beginning = record;
    }

    /** Notes that the given record and all later records are discarded. */
    public void endBefore(long record) {
        end = record;
    }

    /** Starts a new pass of {@link #contains} calls. */
    public void rewind() {
        passed = 0;
    }

    /**
     * Checks whether the entry in the given record is still part of the log. Records must be passed in order, and
     * {@link #cut} must not be called during a pass.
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
