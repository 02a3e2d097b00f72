package dev.coracle.server.internal.memstore;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * An immutable sorted map from unsigned 64-bit integers to strings. An update returns a new map that shares all
 * unchanged tree nodes with the old one. Any thread can therefore read a map at any time, and taking a snapshot only
 * copies a reference.
 *
 * <p>The map is a balanced tree, because its depth must be bounded for any keys that clients choose. In a tree without that
 * guarantee, crafted keys could cause a stack overflow on all members at the same log entry.
 */
final class ImmutableLongToStringMap {
    /** The map without entries. */
    static final ImmutableLongToStringMap EMPTY =
            new ImmutableLongToStringMap(TreePMap.empty(Long::compareUnsigned), 0);

    /** The heap overhead of one entry with compressed pointers: tree node, key, string and array header. */
    private static final int ENTRY_BYTES = 104;

    /** Receives the map's entries one at a time. */
    @FunctionalInterface
    interface Visitor {
        void visit(long key, String value) throws IOException;
    }

    private final TreePMap<Long, String> entries;
    private final long heapBytes;

    private ImmutableLongToStringMap(TreePMap<Long, String> entries, long heapBytes) {
        this.entries = entries;
        this.heapBytes = heapBytes;
    }

    /** Returns the number of entries. */
    long size() {
        return entries.size();
    }

    /** Returns the approximate heap usage of this map in bytes. */
    long heapBytes() {
        return heapBytes;
    }

    /** The value at {@code key}, or null. */
    @Nullable
    String get(long key) {
        return entries.get(key);
    }

    /** Returns a copy of this map with {@code key} set to {@code value}. */
    ImmutableLongToStringMap put(long key, String value) {
        return new ImmutableLongToStringMap(
                entries.plus(key, value), heapBytes + heapBytes(value) - heapBytes(get(key)));
    }

    /** Returns a copy of this map without {@code key}. */
    ImmutableLongToStringMap remove(long key) {
        return new ImmutableLongToStringMap(entries.minus(key), heapBytes - heapBytes(get(key)));
    }

    /**
     * Estimates the heap usage of an entry with this value. A string uses one byte per character, or two if any
     * character is outside Latin-1.
     */
    private static long heapBytes(@Nullable String value) {
        if (value == null) {
            return 0;
        }
        for (int i = 0; i < value.length(); i++) {
            if (value.charAt(i) > 0xff) {
                return ENTRY_BYTES + 2L * value.length();
            }
        }
        return ENTRY_BYTES + (long) value.length();
    }

    /**
     * Returns up to {@code most} entries after a key, in ascending order. The page also ends once its values total
     * {@code mostCharacters}.
     *
     * @param key the key to start after, or null to start at the beginning
     */
    List<Map.Entry<Long, String>> after(@Nullable Long key, int most, long mostCharacters) {
        List<Map.Entry<Long, String>> page = new ArrayList<>();
        long characters = 0;
        Map.Entry<Long, String> next = key == null ? entries.firstEntry() : entries.higherEntry(key);
        while (next != null && page.size() < most && characters < mostCharacters) {
            page.add(Map.entry(next.getKey(), next.getValue()));
            characters += next.getValue().length();
            next = entries.higherEntry(next.getKey());
        }
        return page;
    }

    /** Passes all entries to {@code visitor} in ascending key order. */
    void forEach(Visitor visitor) throws IOException {
        for (Map.Entry<Long, String> entry : entries.entrySet()) {
            visitor.visit(entry.getKey(), entry.getValue());
        }
    }
}
