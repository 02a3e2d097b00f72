package dev.coracle.internal.records;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A container, encoded as its element count and its elements. Sets and maps are sorted by their elements' bytes, since
 * equal ones may iterate in different orders.
 *
 * @param <C> the container type
 */
final class ContainerType<C> extends ValueType.Reference {
    private final Function<C, @Nullable Object[]> elements;
    private final BiConsumer<@Nullable Object, ValueWriter> writer;
    private final Function<ValueReader, @Nullable Object> reader;
    private final Function<List<@Nullable Object>, C> collector;
    private final boolean sorted;

    /**
     * Describes a container by its conversions to and from elements.
     *
     * @param elements copies the elements, so that other threads cannot change their count
     * @param collector builds a container from a list, which it may keep
     * @param sorted whether equal containers may iterate in different orders
     */
    ContainerType(
            Function<C, @Nullable Object[]> elements,
            BiConsumer<@Nullable Object, ValueWriter> writer,
            Function<ValueReader, @Nullable Object> reader,
            Function<List<@Nullable Object>, C> collector,
            boolean sorted) {
        this.elements = elements;
        this.writer = writer;
        this.reader = reader;
        this.collector = collector;
        this.sorted = sorted;
    }

    @Override
    @SuppressWarnings("unchecked") // An accessor of this type returned it.
    void writeValue(Object value, ValueWriter out) {
        @Nullable Object[] all = elements.apply((C) value);
        out.size(all.length);
        int start = out.position();
        int[] ends = new int[sorted ? all.length : 0];
        for (int i = 0; i < all.length; i++) {
            writer.accept(all[i], out);
            if (sorted) {
                ends[i] = out.position();
            }
        }
        if (all.length > 1 && sorted) {
            out.sort(start, ends);
        }
    }

    @Override
    Object readValue(int size, ValueReader in) {
        // Not presized, since the size is untrusted.
        List<@Nullable Object> all = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            all.add(reader.apply(in));
        }
        return collector.apply(all);
    }

    @Override
    Object defaultValue() {
        return collector.apply(new ArrayList<>());
    }
}
