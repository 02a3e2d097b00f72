package dev.coracle.internal.base;

import dev.coracle.raft.ConfState;
import java.util.Collection;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Member ids, which are unsigned. */
public final class Ids {

    private Ids() {}

    /** A member's name in errors and logs. */
    public static String nameOf(long id) {
        return "node " + Long.toUnsignedString(id);
    }

    /** An empty map sorted by unsigned id. */
    public static <T> SortedMap<Long, T> byId() {
        return new TreeMap<>(Long::compareUnsigned);
    }

    /** A new set of the ids, in unsigned order. */
    public static SortedSet<Long> sorted(Collection<Long> ids) {
        SortedSet<Long> sorted = new TreeSet<>(Long::compareUnsigned);
        sorted.addAll(ids);
        return sorted;
    }

    /** The ids of all voters and learners, including both sides of a joint configuration. */
    public static SortedSet<Long> allOf(ConfState configuration) {
        SortedSet<Long> ids = sorted(configuration.voters());
        ids.addAll(configuration.votersOutgoing());
        ids.addAll(configuration.learners());
        ids.addAll(configuration.learnersNext());
        return ids;
    }
}
