package dev.coracle.entities;

import dev.coracle.entities.internal.schema.TableSchema;
import java.util.Optional;

/**
 * An ordered map of which each entity has its own, for what is too large for its state. A command reads and writes only the rows that it uses.
 * Only {@link #of} makes tables.
 *
 * <pre>{@code
 * static final Table<Long, Booking> BOOKINGS = Table.of("bookings", Long.class, Booking.class);
 *
 * List<Booking> older = account.table(BOOKINGS).before(number).last(20).values();
 * }</pre>
 *
 * @param <K> the keys
 * @param <V> the values
 */
public interface Table<K, V> {
    /**
     * Describes a table.
     *
     * @param name 1 to 100 ASCII letters, digits, dots, hyphens and underscores, beginning with a letter or digit. It must never change
     * @param keys {@code Long}, or {@code String} with up to 256 bytes of UTF-8, in the order of those bytes
     * @param values any class that a component of {@code Codec.records} may have
     */
    static <K, V> Table<K, V> of(String name, Class<K> keys, Class<V> values) {
        return new TableSchema<>(name, keys, values);
    }

    /** The table's name. */
    String name();

    /**
     * One entity's rows, or a range of them. Later versions may add methods.
     *
     * @param <K> the keys
     * @param <V> the values
     */
    interface View<K, V> {
        /** The value at a key. */
        Optional<V> get(K key);

        /** The rows with this key or a greater one. */
        View<K, V> from(K key);

        /** The rows with greater keys. */
        View<K, V> after(K key);

        /** The rows with this key or a smaller one. */
        View<K, V> upTo(K key);

        /** The rows with smaller keys. */
        View<K, V> before(K key);

        /** Reads up to {@code limit} rows, from the smallest key upwards. They may have 4 MiB together. */
        Page<K, V> first(int limit);

        /** The same from the greatest key downwards. */
        Page<K, V> last(int limit);
    }

    /**
     * One entity's rows, for a command.
     *
     * @param <K> the keys
     * @param <V> the values
     */
    interface Rows<K, V> extends View<K, V> {
        /** Sets the value at a key. */
        void put(K key, V value);

        /** Removes the row of a key, if there is one. */
        void remove(K key);
    }
}
