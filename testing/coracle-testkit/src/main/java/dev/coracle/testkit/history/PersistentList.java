package dev.coracle.testkit.history;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An immutable linked list with constant-time append. Appending creates a node that holds the new element and points to
 * the old list. Two lists are compared from their ends backwards, and only until they reach a shared node. That usually
 * takes one or two steps.
 */
final class PersistentList<V> extends AbstractList<V> {
    private final @Nullable PersistentList<V> front;
    private final @Nullable V last;
    private final int size;
    private final int hash;
    /**
     * The last list that this list was found to be a prefix or an extension of, or null. {@link Prefix#fits} caches it
     * here to avoid comparing the same elements again.
     */
    private @Nullable Prefix<V> fitted;

    private PersistentList(@Nullable PersistentList<V> front, @Nullable V last, int size, int hash) {
        this.front = front;
        this.last = last;
        this.size = size;
        this.hash = hash;
    }

    static <V> PersistentList<V> empty() {
        return new PersistentList<>(null, null, 0, 1);
    }

    PersistentList<V> with(V element) {
        return new PersistentList<>(this, element, size + 1, 31 * hash + Objects.hashCode(element));
    }

    /**
     * Returns the element at an index by walking backwards from the end of the list, which takes linear time. To visit
     * all elements, use the iterator instead.
     */
    @Override
    public V get(int index) {
        Objects.checkIndex(index, size);
        PersistentList<V> chain = this;
        while (chain.size > index + 1) {
            chain = Objects.requireNonNull(chain.front);
        }
        return element(chain);
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public Iterator<V> iterator() {
        @SuppressWarnings("unchecked")
        V[] elements = (V[]) new Object[size];
        for (PersistentList<V> chain = this; chain.size > 0; chain = Objects.requireNonNull(chain.front)) {
            elements[chain.size - 1] = element(chain);
        }
        return Arrays.asList(elements).iterator();
    }

    @SuppressWarnings("NullAway") // The field "last" holds an element whenever the list is not empty.
    private static <V> V element(PersistentList<V> chain) {
        return chain.last;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        if (!(other instanceof List<?> list) || list.size() != size) {
            return false;
        }
        if (list instanceof PersistentList<?> chain) {
            return hash == chain.hash && equalsChain(chain);
        }
        List<?> array = list instanceof java.util.RandomAccess ? list : new ArrayList<>(list);
        for (PersistentList<V> chain = this; chain.size > 0; chain = Objects.requireNonNull(chain.front)) {
            if (!Objects.equals(chain.last, array.get(chain.size - 1))) {
                return false;
            }
        }
        return true;
    }

    // Compares by identity: once both lists reach the same node, their remaining elements are equal.
    @SuppressWarnings("ReferenceEquality")
    private boolean equalsChain(PersistentList<?> other) {
        PersistentList<?> left = this;
        PersistentList<?> right = other;
        while (left != right && left.size > 0) {
            if (!Objects.equals(left.last, right.last)) {
                return false;
            }
            left = Objects.requireNonNull(left.front);
            right = Objects.requireNonNull(right.front);
        }
        return true;
    }

    @Override
    public int hashCode() {
        return hash;
    }

    /** Tests whether a {@link PersistentList} is a prefix or an extension of one fixed list. */
    static final class Prefix<V> {
        private final List<V> elements;

        Prefix(List<V> elements) {
            this.elements = new ArrayList<>(elements);
        }

        boolean fits(PersistentList<V> chain) {
            for (PersistentList<V> at = chain;
                    at.size > 0 && at.fitted != this;
                    at = Objects.requireNonNull(at.front)) {
                if (at.size <= elements.size() && !Objects.equals(at.last, elements.get(at.size - 1))) {
                    return false;
                }
            }
            chain.fitted = this;
            return true;
        }
    }
}
