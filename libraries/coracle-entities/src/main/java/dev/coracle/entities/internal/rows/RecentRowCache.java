package dev.coracle.entities.internal.rows;

import java.util.Arrays;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the last few lookups in rows that do not change meanwhile. A command, timer or task reads its state and its
 * own row several times in short succession. Not thread-safe.
 */
public final class RecentRowCache implements RowSource {
    private static final int SIZE = 4;

    private final RowSource source;
    private final byte[] @Nullable [] keys = new byte[SIZE][];
    private final byte[] @Nullable [] values = new byte[SIZE][];
    private int oldest;

    public RecentRowCache(RowSource source) {
        this.source = source;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        for (int i = 0; i < SIZE; i++) {
            if (Arrays.equals(keys[i], key)) {
                return values[i];
            }
        }
        byte[] value = source.get(key);
        keys[oldest] = key;
        values[oldest] = value;
        oldest = (oldest + 1) % SIZE;
        return value;
    }

    @Override
    public void scan(byte[] from, byte[] end, boolean descending, BiPredicate<byte[], byte[]> visitor) {
        source.scan(from, end, descending, visitor);
    }
}
