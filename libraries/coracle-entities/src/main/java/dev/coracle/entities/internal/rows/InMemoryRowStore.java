package dev.coracle.entities.internal.rows;

import dev.coracle.entities.internal.format.Batch;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** A {@link RowStore} backed by an in-memory map, for tests and simulations. */
public final class InMemoryRowStore implements RowStore {
    private final NavigableMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);

    @Override
    public byte @Nullable [] get(byte[] key) {
        return rows.get(key);
    }

    @Override
    public void scan(byte[] from, byte[] end, boolean descending, BiPredicate<byte[], byte[]> visitor) {
        NavigableMap<byte[], byte[]> range = rows.subMap(from, true, end, false);
        for (Map.Entry<byte[], byte[]> row : (descending ? range.descendingMap() : range).entrySet()) {
            if (!visitor.test(row.getKey(), row.getValue())) {
                return;
            }
        }
    }

    @Override
    public void write(List<Batch.Write> writes) {
        writes.forEach(write -> rows.compute(write.key(), (key, before) -> write.value()));
    }

    /** Returns a copy of all rows. */
    public List<Batch.Write> all() {
        return rows.entrySet().stream()
                .map(row -> new Batch.Write(row.getKey(), row.getValue()))
                .toList();
    }

    public void clear() {
        rows.clear();
    }
}
