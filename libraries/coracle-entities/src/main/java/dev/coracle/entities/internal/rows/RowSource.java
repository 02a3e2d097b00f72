package dev.coracle.entities.internal.rows;

import dev.coracle.Codec;
import dev.coracle.entities.internal.format.ShardRowPage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Read access to rows, sorted by the unsigned bytes of their keys. The arrays must not be modified. Storage failures
 * are thrown as {@code UncheckedIOException}.
 */
public interface RowSource {
    RowSource EMPTY = new RowSource() {
        @Override
        public byte @Nullable [] get(byte[] key) {
            return null;
        }

        @Override
        public void scan(byte[] from, byte[] end, boolean descending, BiPredicate<byte[], byte[]> visitor) {}
    };

    byte @Nullable [] get(byte[] key);

    /** Visits the rows with {@code from <= key < end} until the visitor returns false. {@code from} must be before {@code end}. */
    void scan(byte[] from, byte[] end, boolean descending, BiPredicate<byte[], byte[]> visitor);

    default <T> @Nullable T get(byte[] key, Codec<T> codec) {
        byte[] value = get(key);
        return value == null ? null : codec.decode(value);
    }

    /** Returns the first key with {@code from <= key < end}, or null if there is none. */
    default byte @Nullable [] firstKey(byte[] from, byte[] end) {
        List<byte[]> found = new ArrayList<>(1);
        scan(from, end, false, (key, value) -> !found.add(key));
        return found.isEmpty() ? null : found.get(0);
    }

    /**
     * Reads the rows of a range up to a count or size limit. Each value is replaced by the result of {@code mapper}.
     */
    default ShardRowPage list(
            byte[] from, byte[] end, boolean descending, int limit, long fullBytes, BinaryOperator<byte[]> mapper) {
        class Collector implements BiPredicate<byte[], byte[]> {
            final List<ShardRowPage.Item> items = new ArrayList<>();
            long bytes;
            boolean hasMore;

            @Override
            public boolean test(byte[] key, byte[] value) {
                hasMore = items.size() == limit || bytes >= fullBytes;
                if (!hasMore) {
                    byte[] kept = mapper.apply(key, value);
                    items.add(new ShardRowPage.Item(key, kept));
                    bytes += key.length + kept.length;
                }
                return !hasMore;
            }
        }
        Collector found = new Collector();
        if (Arrays.compareUnsigned(from, end) < 0) {
            scan(from, end, descending, found);
        }
        return new ShardRowPage(found.items, found.hasMore);
    }
}
