package dev.coracle.raft;

import java.util.List;
import java.util.TreeSet;

/**
 * Remembers which entries of a log change the configuration, so that a server need not read its unapplied entries before
 * each election. A state machine that hangs can leave very many of those.
 *
 * <p>Invariant: an unapplied entry is either in the unread range, or it is a change exactly if {@link #changes} has its index.
 */
final class ConfChangeIndexes {
    private final TreeSet<Long> changes = new TreeSet<>();

    // The half-open range of entries that were stored before startup and have not been examined yet.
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

    /** Notes entries of the unread range. The entries before them must have been noted or applied. */
    void read(List<Entry> entries) {
        note(entries);
        unreadFrom = entries.get(entries.size() - 1).index() + 1;
    }

    /** Notes entries that replace everything at and after the first of them. */
    void appended(List<Entry> entries, long applied) {
        forgetFrom(entries.get(0).index());
        while (!changes.isEmpty() && changes.first() <= applied) {
            changes.pollFirst();
        }
        note(entries);
    }

    /** Forgets the entries at and after an index, because they are replaced. */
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

    /** Checks whether any examined entry in [low, high) is a configuration change. */
    boolean anyIn(long low, long high) {
        Long first = changes.ceiling(low);
        return first != null && first < high;
    }
}
