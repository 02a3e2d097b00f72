package dev.coracle.entities;

import java.util.List;
import java.util.Optional;

/**
 * Some keys with their values, in the order in which they were asked for.
 *
 * @param entries the keys and values
 * @param hasMore whether others follow the last one
 * @param <K> the keys
 * @param <V> the values
 */
public record Page<K, V>(List<Page.Entry<K, V>> entries, boolean hasMore) {
    /** The most entries that can be asked for at once. */
    public static final int MAX_LIMIT = 10_000;

    /**
     * A key with its value.
     *
     * @param <K> the key
     * @param <V> the value
     */
    public record Entry<K, V>(K key, V value) {}

    /** Copies the list. */
    public Page {
        entries = List.copyOf(entries);
    }

    /** The keys alone. */
    public List<K> keys() {
        return entries.stream().map(Entry::key).toList();
    }

    /** The values alone. */
    public List<V> values() {
        return entries.stream().map(Entry::value).toList();
    }

    /** The last key, beyond which the next page begins; empty if there is no next page. */
    public Optional<K> next() {
        return hasMore ? Optional.of(entries.get(entries.size() - 1).key()) : Optional.empty();
    }
}
