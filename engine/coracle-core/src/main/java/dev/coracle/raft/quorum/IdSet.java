package dev.coracle.raft.quorum;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An immutable set of node IDs, sorted as unsigned numbers. Its fixed iteration order keeps the core's output
 * deterministic.
 */
public final class IdSet {
    /** The empty set. */
    public static final IdSet EMPTY = new IdSet(new long[0]);

    /** The IDs without duplicates, sorted by {@link Long#compareUnsigned}. The array is never modified. */
    private final long[] ids;

    private IdSet(long[] ids) {
        this.ids = ids;
    }

    /** Returns a set of the given IDs, which may be unsorted and contain duplicates. */
    public static IdSet of(long... ids) {
        if (ids.length == 0) {
            return EMPTY;
        }
        // Flip the sign bit, so that a signed sort orders the IDs as unsigned numbers.
        long[] sorted = new long[ids.length];
        for (int i = 0; i < ids.length; i++) {
            sorted[i] = ids[i] ^ Long.MIN_VALUE;
        }
        Arrays.sort(sorted);
        int size = 0;
        for (long flipped : sorted) {
            long id = flipped ^ Long.MIN_VALUE;
            if (size == 0 || sorted[size - 1] != id) {
                sorted[size++] = id;
            }
        }
        return new IdSet(Arrays.copyOf(sorted, size));
    }

    /** Returns a set of the given IDs. */
    public static IdSet of(Collection<Long> ids) {
        long[] each = new long[ids.size()];
        int count = 0;
        for (long id : ids) {
            each[count++] = id;
        }
        return of(each);
    }

    /** Returns the number of IDs in this set. */
    public int size() {
        return ids.length;
    }

    /** Returns true if this set is empty. */
    public boolean isEmpty() {
        return ids.length == 0;
    }

    /** Returns the ID at the given zero-based position in ascending order. */
    public long at(int position) {
        return ids[position];
    }

    /** Returns true if this set contains the given ID. */
    public boolean contains(long id) {
        return positionOf(id) >= 0;
    }

    /** Returns the position of the given ID, or {@code -(insertion position) - 1} if it is not in this set. */
    public int positionOf(long id) {
        int low = 0;
        int high = ids.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int order = Long.compareUnsigned(ids[middle], id);
            if (order == 0) {
                return middle;
            }
            if (order < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -(low + 1);
    }

    /** Returns this set with the given ID added. */
    public IdSet with(long id) {
        int position = positionOf(id);
        if (position >= 0) {
            return this;
        }
        int insertAt = -(position + 1);
        long[] longer = new long[ids.length + 1];
        System.arraycopy(ids, 0, longer, 0, insertAt);
        longer[insertAt] = id;
        System.arraycopy(ids, insertAt, longer, insertAt + 1, ids.length - insertAt);
        return new IdSet(longer);
    }

    /** Returns this set with the given ID removed. */
    public IdSet without(long id) {
        int position = positionOf(id);
        if (position < 0) {
            return this;
        }
        long[] shorter = new long[ids.length - 1];
        System.arraycopy(ids, 0, shorter, 0, position);
        System.arraycopy(ids, position + 1, shorter, position, shorter.length - position);
        return new IdSet(shorter);
    }

    /** Returns the union of this set and {@code other}. */
    public IdSet union(IdSet other) {
        if (other.isEmpty() || equals(other)) {
            return this;
        }
        if (isEmpty()) {
            return other;
        }
        long[] both = Arrays.copyOf(ids, ids.length + other.ids.length);
        System.arraycopy(other.ids, 0, both, ids.length, other.ids.length);
        return of(both);
    }

    /** Returns the IDs in ascending order, as an unmodifiable list. */
    public List<Long> toList() {
        List<Long> list = new ArrayList<>(ids.length);
        for (long id : ids) {
            list.add(id);
        }
        return List.copyOf(list);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof IdSet that && Arrays.equals(ids, that.ids);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(ids);
    }

    /** Returns the IDs in lowercase hexadecimal, separated by spaces. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (long id : ids) {
            text.append(text.isEmpty() ? "" : " ").append(Long.toHexString(id));
        }
        return text.toString();
    }
}
