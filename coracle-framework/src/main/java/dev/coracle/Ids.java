package dev.coracle;

import java.util.SortedMap;
import java.util.TreeMap;

/** Member ids, which are unsigned. */
final class Ids {

    private Ids() {}

    /** A member's name in texts. */
    static String nameOf(long id) {
        return "node " + Long.toUnsignedString(id);
    }

    /** An empty map by unsigned id. */
    static <T> SortedMap<Long, T> byId() {
        return new TreeMap<>(Long::compareUnsigned);
    }
}
