package dev.coracle.rocksdb;

import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of a {@link RocksDbStateMachine}. Code that takes a reader serves both commands, in a
 * {@link RocksDbTransaction}, and queries, in a {@link RocksDbView}.
 *
 * <p>A method without a family reads the default column family. A family that is not
 * {@linkplain RocksDbStateMachine#columnFamilies declared} causes an {@link IllegalArgumentException}.
 */
public interface RocksDbReader {
    /** Returns the value of a key, or null if the key does not exist. */
    default byte @Nullable [] get(byte[] key) {
        return get(ColumnFamilies.DEFAULT, key);
    }

    /** Returns the value of a key in a column family, or null if the key does not exist. */
    byte @Nullable [] get(String family, byte[] key);

    /** Passes rows to the visitor in key order, from the key {@code first} until the visitor returns false. */
    default void scan(byte[] first, BiPredicate<byte[], byte[]> visitor) {
        scan(ColumnFamilies.DEFAULT, first, visitor);
    }

    /**
     * Passes a column family's rows to the visitor in key order, from the key {@code first} until the visitor returns
     * false.
     */
    void scan(String family, byte[] first, BiPredicate<byte[], byte[]> visitor);
}
