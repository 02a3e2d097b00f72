package dev.coracle.entities;

import java.util.List;
import java.util.Optional;

/**
 * One page of key-value pairs from a paginated listing, in the requested order.
 *
 * @param entries the keys and values on this page
 * @param hasMore whether more entries follow this page
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public record Page<K, V>(List<Page.Entry<K, V>> entries, boolean hasMore) {
    /** The maximum number of entries that can be requested for one page. */
    public static final int MAX_LIMIT = 10_000;

    /**
     * A key-value pair on a page.
     *
     * @param <K> the type of the key
     * @param <V> the type of the value
     */
    public record Entry<K, V>(K key, V value) {}

    /** Creates a page with an unmodifiable copy of the entries. */
    public Page {
        entries = List.copyOf(entries);
    }

    /** Returns the keys on this page, in order. */
    public List<K> keys() {
        return entries.stream().map(Entry::key).toList();
    }

    /** Returns the values on this page, in order. */
    public List<V> values() {
        return entries.stream().map(Entry::value).toList();
    }

    /**
     * Returns the cursor for the next page, which is the last key on this page, or an empty optional if this is the
     * last page.
     */
    public Optional<K> next() {
        return hasMore ? Optional.of(entries.get(entries.size() - 1).key()) : Optional.empty();
    }
}
