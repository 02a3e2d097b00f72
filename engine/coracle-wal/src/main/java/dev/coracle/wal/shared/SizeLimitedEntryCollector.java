package dev.coracle.wal.shared;

import dev.coracle.raft.Entry;
import java.util.ArrayList;
import java.util.List;

/** Collects the result of one read: consecutive entries up to a size limit, but at least one entry. */
final class SizeLimitedEntryCollector {
    private final List<Entry> entries = new ArrayList<>();
    private final long high;
    private long next;
    private long bytesLeft;
    private boolean overflowed;

    SizeLimitedEntryCollector(long low, long high, long maxSize) {
        this.next = low;
        this.high = high;
        this.bytesLeft = maxSize;
    }

    long next() {
        return next;
    }

    boolean isFull() {
        return overflowed || next >= high;
    }

    List<Entry> entries() {
        return entries;
    }

    /**
     * Adds entries from {@code source} to the result, starting at index {@link #next}, until the result is full. The
     * source must be consecutive, and must not start after that index.
     */
    void fill(List<Entry> source) {
        while (!isFull() && !source.isEmpty() && next - source.get(0).index() < source.size()) {
            Entry entry = source.get((int) (next - source.get(0).index()));
            bytesLeft -= entry.encodedSize();
            overflowed = bytesLeft < 0 && !entries.isEmpty();
            if (!overflowed) {
                entries.add(entry);
                next++;
            }
        }
    }
}
