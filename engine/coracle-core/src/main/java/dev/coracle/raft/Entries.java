package dev.coracle.raft;

import java.util.List;

/** Utilities for measuring, limiting and concatenating lists of entries. */
final class Entries {
    private Entries() {}

    /**
     * Returns the total size of the entries, as counted against the size limits of messages and {@link Ready} batches.
     */
    static long encodedSize(List<Entry> entries) {
        long size = 0;
        for (int i = 0; i < entries.size(); i++) {
            size += entries.get(i).limitedSize();
        }
        return size;
    }

    static long payloadSize(List<Entry> entries) {
        long size = 0;
        for (int i = 0; i < entries.size(); i++) {
            size += entries.get(i).payloadSize();
        }
        return size;
    }

    /** Returns the longest prefix that fits into {@code maxSize} encoded bytes, but at least the first entry. */
    static List<Entry> limit(List<Entry> entries, long maxSize) {
        if (maxSize == RaftConfig.NO_LIMIT) {
            return entries;
        }
        long size = 0;
        for (int i = 0; i < entries.size(); i++) {
            size += entries.get(i).limitedSize();
            if (size > maxSize && i > 0) {
                return entries.subList(0, i);
            }
        }
        return entries;
    }

    /** Returns the entries of {@code head} followed by those of {@code tail}. */
    static List<Entry> concat(List<Entry> head, List<Entry> tail) {
        if (head.isEmpty()) {
            return tail;
        }
        if (tail.isEmpty()) {
            return head;
        }
        Entry[] all = new Entry[head.size() + tail.size()];
        for (int i = 0; i < head.size(); i++) {
            all[i] = head.get(i);
        }
        for (int i = 0; i < tail.size(); i++) {
            all[head.size() + i] = tail.get(i);
        }
        return new EntrySlice(all, 0, all.length);
    }
}
