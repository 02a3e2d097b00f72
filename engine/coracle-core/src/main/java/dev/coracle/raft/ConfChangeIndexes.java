package dev.coracle.raft;

import java.util.List;
import java.util.TreeSet;

/**
 * Tracks the indexes of the configuration change entries in a log. A server must check for unapplied configuration
 * changes before each election, and this class saves it from reading all unapplied entries each time.
 *
 * <p>Entries that were stored before startup are examined lazily, when they are first needed. For all examined entries,
 * {@link #changes} contains the index of every unapplied configuration change.
 */
final class ConfChangeIndexes {
    private final TreeSet<Long> changes = new TreeSet<>();

    // The start of the index range [unreadFrom, unreadEnd). Its entries were stored before startup, and have not yet
    // been searched for configuration changes.
    private long unreadFrom;
    private long unreadEnd;

    ConfChangeIndexes(long lastStoredIndex) {
        unreadEnd = lastStoredIndex + 1;
    }

    long unreadFrom() {
        return unreadFrom;
    }

    long unreadEnd() {
        return unreadEnd;
    }

    /**
     * Records the configuration changes among entries that were stored before startup and have now been read. All
     * earlier entries must already have been examined or applied.
     */
    void read(List<Entry> entries) {
        note(entries);
        unreadFrom = entries.get(entries.size() - 1).index() + 1;
    }

    /**
     * Records the configuration changes among newly appended entries. Forgets changes that those entries overwrite, and
     * changes that have been applied.
     */
    void appended(List<Entry> entries, long applied) {
        forgetFrom(entries.get(0).index());
        while (!changes.isEmpty() && changes.first() <= applied) {
            changes.pollFirst();
        }
        note(entries);
    }

    /**
     * Forgets the configuration changes at and after the given index, because those log entries are being overwritten.
     */
    void forgetFrom(long index) {
        unreadEnd = Math.min(unreadEnd, index);
        while (!changes.isEmpty() && changes.last() >= index) {
            changes.pollLast();
        }
    }

    private void note(List<Entry> entries) {
        for (int i = 0; i < entries.size(); i++) {
            if (entries.get(i).type() != EntryType.NORMAL) {
                changes.add(entries.get(i).index());
            }
        }
    }

    /** Checks whether a configuration change has been recorded at an index in [low, high). */
    boolean anyIn(long low, long high) {
        Long first = changes.ceiling(low);
        return first != null && first < high;
    }
}
