package dev.coracle.entities.internal.shard;

import dev.coracle.entities.internal.format.RowKeys;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the ranges of tombstones at which recent scans began, so that the next scans can start behind them. Reading
 * the head of a queue then needs no flush. Not thread-safe.
 */
final class EmptyRangeCache {
    private static final int MAX_RANGES = 1024;

    private record Gap(byte[] from, byte[] end, boolean descending) {}

    /** Disjoint ranges without rows, by their first key. */
    private final NavigableMap<byte[], Gap> gaps = new TreeMap<>(Arrays::compareUnsigned);

    /** Returns the key at which an ascending scan from {@code from} can start. */
    byte[] skipForward(byte[] from) {
        Gap gap = containing(from);
        return gap == null ? from : gap.end;
    }

    /** Returns the exclusive bound at which a descending scan from {@code end} can start. */
    byte[] skipBackward(byte[] end) {
        var below = gaps.lowerEntry(end);
        return below != null && Arrays.compareUnsigned(end, below.getValue().end) <= 0 ? below.getKey() : end;
    }

    /** Records that no row has a key with {@code from <= key < end}. */
    void add(byte[] from, byte[] end, boolean descending) {
        if (Arrays.compareUnsigned(from, end) >= 0) {
            return;
        }
        Gap merged = new Gap(skipBackward(from), skipForward(end), descending);
        gaps.subMap(merged.from, merged.end).clear();
        if (gaps.size() == MAX_RANGES) {
            gaps.clear();
        }
        gaps.put(merged.from, merged);
    }

    /** Shortens the range that contains a new row to the part that a scan crosses before it reaches the row. */
    void onPut(byte[] key) {
        Gap gap = containing(key);
        if (gap != null) {
            gaps.remove(gap.from);
            add(gap.descending ? RowKeys.after(key) : gap.from, gap.descending ? gap.end : key, gap.descending);
        }
    }

    void clear() {
        gaps.clear();
    }

    private @Nullable Gap containing(byte[] key) {
        var below = gaps.floorEntry(key);
        return below != null && Arrays.compareUnsigned(key, below.getValue().end) < 0 ? below.getValue() : null;
    }
}
