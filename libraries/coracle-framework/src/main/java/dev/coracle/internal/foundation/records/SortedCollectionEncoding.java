package dev.coracle.internal.foundation.records;

import java.util.Comparator;
import java.util.SortedMap;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of a sorted set or map, which is the same as that of an unsorted one. Custom comparators are refused,
 * since decoding could not restore them.
 */
final class SortedCollectionEncoding extends TypeEncoding {
    private final TypeEncoding container;

    SortedCollectionEncoding(TypeEncoding container) {
        this.container = container;
    }

    @Override
    void write(@Nullable Object value, BinaryValueWriter out) {
        TypeEncodingResolver.require(
                hasNaturalOrder(value), "its comparator cannot be encoded; use the natural order, or a List");
        container.write(value, out);
    }

    @Override
    @Nullable
    Object read(BinaryValueReader in) {
        return container.read(in);
    }

    @Override
    @Nullable
    Object defaultValue() {
        return container.defaultValue();
    }

    @Override
    boolean isDefault(@Nullable Object value) {
        return hasNaturalOrder(value) && super.isDefault(value);
    }

    private static boolean hasNaturalOrder(@Nullable Object value) {
        if (value == null) {
            return true;
        }
        Object comparator =
                value instanceof SortedSet<?> set ? set.comparator() : ((SortedMap<?, ?>) value).comparator();
        return comparator == null || comparator.equals(Comparator.naturalOrder());
    }
}
