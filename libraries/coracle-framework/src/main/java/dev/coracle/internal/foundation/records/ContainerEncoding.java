package dev.coracle.internal.foundation.records;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of a collection, map or optional: the number of elements, followed by the elements. The elements of sets
 * and maps are sorted by their encoded bytes, because equal containers may iterate in different orders.
 *
 * @param <C> the container type
 */
final class ContainerEncoding<C> extends TypeEncoding.Reference {
    private final Function<C, @Nullable Object[]> elements;
    private final BiConsumer<@Nullable Object, BinaryValueWriter> writer;
    private final Function<BinaryValueReader, @Nullable Object> reader;
    private final Function<List<@Nullable Object>, C> collector;
    private final boolean sorted;

    /**
     * Creates an encoding from the functions that convert a container to and from its elements.
     *
     * @param elements copies a container's elements to an array, whose length cannot change during encoding
     * @param collector builds a container from a list; the container may keep a reference to the list
     * @param sorted whether to sort the elements, so that equal containers are encoded identically whatever their
     *     iteration order
     */
    ContainerEncoding(
            Function<C, @Nullable Object[]> elements,
            BiConsumer<@Nullable Object, BinaryValueWriter> writer,
            Function<BinaryValueReader, @Nullable Object> reader,
            Function<List<@Nullable Object>, C> collector,
            boolean sorted) {
        this.elements = elements;
        this.writer = writer;
        this.reader = reader;
        this.collector = collector;
        this.sorted = sorted;
    }

    @Override
    @SuppressWarnings("unchecked") // The cast is safe, because the value was read from a record component of type C.
    void writeValue(Object value, BinaryValueWriter out) {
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
    Object readValue(int size, BinaryValueReader in) {
        // Do not presize the list, since the size comes from untrusted input.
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
