package dev.coracle.internal.base;

import java.util.SortedMap;
import java.util.TreeMap;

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
}
