package dev.coracle.entities;

import dev.coracle.entities.internal.schema.TableSchema;
import java.util.Optional;

/**
 * The definition of a table: a sorted map that each entity has in addition to its state. Use a table for data that is
 * too large for the state, because a command reads and writes only the rows that it accesses. Create one with
 * {@link #of}; do not implement this interface.
 *
 * <pre>{@code
 * static final Table<Long, Booking> BOOKINGS = Table.of("bookings", Long.class, Booking.class);
 *
 * List<Booking> older = account.table(BOOKINGS).before(number).last(20).values();
 * }</pre>
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public interface Table<K, V> {
    /**
     * Defines a table with the given name, key class and value class.
     *
     * @param name the table's name: 1 to 100 ASCII letters, digits, dots, hyphens and
     *     underscores, beginning with a letter or digit
     * @param keys {@code Long.class} or {@code String.class}. String keys have at most 256 bytes in UTF-8, and are
     *     sorted by those bytes
     * @param values any class that {@code Codec.records} supports as a field
     */
    static <K, V> Table<K, V> of(String name, Class<K> keys, Class<V> values) {
        return new TableSchema<>(name, keys, values);
    }

    /** Returns the name of this table. */
    String name();

    /**
     * A read-only view of one entity's rows in a table, or of a key range of those rows. Later versions may add
     * methods.
     *
     * @param <K> the type of the keys
     * @param <V> the type of the values
     */
    interface View<K, V> {
        /** Returns the value for the given key, or an empty optional if this view has no such row. */
        Optional<V> get(K key);

        /** Returns a view of the rows whose keys are greater than or equal to the given key. */
        View<K, V> from(K key);

        /** Returns a view of the rows whose keys are strictly greater than the given key. */
        View<K, V> after(K key);

        /** Returns a view of the rows whose keys are less than or equal to the given key. */
        View<K, V> upTo(K key);

        /** Returns a view of the rows whose keys are strictly less than the given key. */
        View<K, V> before(K key);

        /**
         * Returns up to {@code limit} rows in ascending order, starting with the smallest key. The rows of one page are
         * limited to 4 MiB in total.
         */
        Page<K, V> first(int limit);

        /**
         * Returns up to {@code limit} rows in descending order, starting with the greatest key. The rows of one page
         * are limited to 4 MiB in total.
         */
        Page<K, V> last(int limit);
    }

    /**
     * A read-write view of one entity's rows in a table, available to commands.
     *
     * @param <K> the type of the keys
     * @param <V> the type of the values
     */
    interface Rows<K, V> extends View<K, V> {
        /** Inserts or replaces the row with the given key. */
        void put(K key, V value);

        /** Removes the row with the given key, if it exists. */
        void remove(K key);
    }
}
