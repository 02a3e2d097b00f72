package dev.coracle.store.internal.model;

import dev.coracle.store.KeyValue;
import java.util.AbstractCollection;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * An immutable B+ tree of entries, ordered by the unsigned bytes of their keys. Each node is itself a tree. An update
 * copies the path to its leaf, and one that only changes a value shares all key arrays.
 */
final class KeyTree {
    static final KeyTree EMPTY = new KeyTree(new byte[0][], new Object[0], true, 0);

    private static final int PLACE_BITS = 5;
    private static final int MAX_ITEMS = 1 << PLACE_BITS;
    private static final int MIN_ITEMS = 8;

    /** The lowest key of each of this node's entries or children, in ascending order. */
    private final byte[][] keys;

    /** Data that speeds up searching in {@link #keys}; see {@link KeyTreeSearchHints}. */
    private final byte[] hints;

    /**
     * The entries of a leaf, or the children of an inner node. Every node but the root has {@link #MIN_ITEMS} to
     * {@link #MAX_ITEMS} items.
     */
    private final Object[] items;

    private final boolean leaf;

    /** The number of entries in all leaves. */
    private final int size;

    private KeyTree(byte[][] keys, Object[] items, boolean leaf, int size) {
        this(keys, KeyTreeSearchHints.of(keys), items, leaf, size);
    }

    private KeyTree(byte[][] keys, byte[] hints, Object[] items, boolean leaf, int size) {
        this.keys = keys;
        this.hints = hints;
        this.items = items;
        this.leaf = leaf;
        this.size = size;
    }

    int size() {
        return size;
    }

    @Nullable
    KeyValue get(byte[] key) {
        return at(pathOf(key));
    }

    /**
     * Returns the path to a key's entry, or a negative number if it is absent. A path has the place in each node, with
     * that in the root in its lowest bits. It stays valid until a key is added or removed.
     */
    long pathOf(byte[] key) {
        long path = 0;
        int shift = 0;
        KeyTree node = this;
        for (; !node.leaf; shift += PLACE_BITS) {
            int place = node.placeOfChild(key);
            path |= (long) place << shift;
            node = node.child(place);
        }
        return path | (long) node.search(key) << shift;
    }

    @Nullable
    KeyValue at(long path) {
        if (path < 0) {
            return null;
        }
        KeyTree node = this;
        long rest = path;
        for (; !node.leaf; rest >>>= PLACE_BITS) {
            node = node.child((int) (rest % MAX_ITEMS));
        }
        return (KeyValue) node.items[(int) rest];
    }

    /** Returns a tree in which an entry replaces the one at {@code path}, which must have the same key. */
    KeyTree overwrite(long path, KeyValue entry) {
        int place = (int) (path % MAX_ITEMS);
        Object[] newItems = Arrays.copyOf(items, items.length);
        newItems[place] = leaf ? entry : child(place).overwrite(path >>> PLACE_BITS, entry);
        return new KeyTree(keys, hints, newItems, leaf, size);
    }

    /** Returns the number of entries whose keys are lower than the given key. */
    int rank(byte[] key) {
        int rank = 0;
        KeyTree node = this;
        while (!node.leaf) {
            int place = node.placeOfChild(key);
            for (int i = 0; i < place; i++) {
                rank += node.child(i).size;
            }
            node = node.child(place);
        }
        int place = node.search(key);
        return rank + (place < 0 ? ~place : place);
    }

    /**
     * Returns a view of the entries at positions {@code from}, inclusive, to {@code to}, exclusive. Positions count
     * from 0 in ascending key order.
     */
    Collection<KeyValue> between(int from, int to, boolean descending) {
        return new AbstractCollection<>() {
            @Override
            public int size() {
                return to - from;
            }

            @Override
            public Iterator<KeyValue> iterator() {
                return descending
                        ? new Cursor(KeyTree.this, to - 1, from - 1, -1)
                        : new Cursor(KeyTree.this, from, to, 1);
            }
        };
    }

    /** Returns a tree in which {@code key} has {@code entry}. A null entry removes the key. */
    KeyTree with(byte[] key, @Nullable KeyValue entry) {
        KeyTree root = changed(key, entry);
        if (root.items.length > MAX_ITEMS) {
            return root.split();
        }
        return !root.leaf && root.items.length == 1 ? root.child(0) : root;
    }

    /**
     * Returns this node with a key set or removed. The result may have one item too many or too few, which the parent
     * corrects.
     */
    private KeyTree changed(byte[] key, @Nullable KeyValue entry) {
        if (!leaf) {
            int place = placeOfChild(key);
            return withChild(place, child(place).changed(key, entry));
        }
        int place = search(key);
        if (place >= 0 && entry != null) {
            return replace(place, key, entry, size);
        } else if (place >= 0) {
            byte[][] fewer = splice(keys, place, place + 1, EMPTY.keys);
            return with(place, fewer, splice(items, place, place + 1, EMPTY.items), size - 1);
        } else if (entry != null) {
            byte[][] more = splice(keys, ~place, ~place, new byte[][] {key});
            return with(~place, more, splice(items, ~place, ~place, new Object[] {entry}), size + 1);
        }
        return this;
    }

    /** Returns a copy of this node, in which only the key at {@code place} is inserted, replaced or removed. */
    private KeyTree with(int place, byte[][] newKeys, Object[] newItems, int newSize) {
        byte[] newHints = KeyTreeSearchHints.afterChange(hints, keys.length, newKeys, place);
        return new KeyTree(newKeys, newHints, newItems, leaf, newSize);
    }

    private KeyTree withChild(int place, KeyTree child) {
        if (child.items.length > MAX_ITEMS) {
            return splice(place, place + 1, child.split());
        }
        if (child.items.length >= MIN_ITEMS) {
            return replace(place, child.keys[0], child, size - child(place).size + child.size);
        }
        int first = Math.max(0, place - 1);
        KeyTree joined = place == 0 ? child(1).splice(0, 0, child) : child.splice(0, 0, child(first));
        return splice(first, first + 2, joined.items.length > MAX_ITEMS ? joined.split() : parentOf(joined));
    }

    // Compares key arrays by identity, so that an equal but older array is replaced and can be garbage collected.
    @SuppressWarnings("ReferenceEquality")
    private KeyTree replace(int place, byte[] key, Object item, int newSize) {
        Object[] newItems = Arrays.copyOf(items, items.length);
        newItems[place] = item;
        if (keys[place] == key) {
            return new KeyTree(keys, hints, newItems, leaf, newSize);
        }
        byte[][] newKeys = keys.clone();
        newKeys[place] = key;
        return with(place, newKeys, newItems, newSize);
    }

    /**
     * Returns a copy of this node in which the items in [from, to) are replaced by the items of {@code other}. Both
     * nodes must be at the same depth.
     */
    private KeyTree splice(int from, int to, KeyTree other) {
        return new KeyTree(
                splice(keys, from, to, other.keys),
                splice(items, from, to, other.items),
                leaf,
                size - sizeOf(from, to) + other.size);
    }

    private static <T> T[] splice(T[] array, int from, int to, T[] inserted) {
        T[] result = Arrays.copyOf(array, array.length - (to - from) + inserted.length);
        System.arraycopy(inserted, 0, result, from, inserted.length);
        System.arraycopy(array, to, result, from + inserted.length, array.length - to);
        return result;
    }

    /** Splits this node into two halves, and returns a new node that has the halves as its children. */
    private KeyTree split() {
        int middle = items.length / 2;
        return parentOf(splice(middle, items.length, EMPTY), splice(0, middle, EMPTY));
    }

    private static KeyTree parentOf(KeyTree... children) {
        byte[][] keys = new byte[children.length][];
        int size = 0;
        for (int i = 0; i < children.length; i++) {
            keys[i] = children[i].keys[0];
            size += children[i].size;
        }
        return new KeyTree(keys, Arrays.copyOf(children, children.length, Object[].class), false, size);
    }

    private int sizeOf(int from, int to) {
        int sum = 0;
        for (int i = from; i < to; i++) {
            sum += leaf ? 1 : child(i).size;
        }
        return sum;
    }

    private KeyTree child(int place) {
        return (KeyTree) items[place];
    }

    private int placeOfChild(byte[] key) {
        int place = search(key);
        return place < 0 ? Math.max(0, ~place - 1) : place;
    }

    private int search(byte[] key) {
        return KeyTreeSearchHints.search(hints, keys, items.length, key);
    }

    /**
     * An iterator over the entries in a range of positions, where positions count from 0 in key order. It finds each
     * leaf by descending from the root.
     */
    private static final class Cursor implements Iterator<KeyValue> {
        private final KeyTree root;
        private final int end;
        private final int step;
        private int rank;
        private KeyTree node = EMPTY;

        /** The position of {@link #node}'s first entry among all entries of the tree, in key order. */
        private int first;

        Cursor(KeyTree root, int rank, int end, int step) {
            this.root = root;
            this.rank = rank;
            this.end = end;
            this.step = step;
        }

        @Override
        public boolean hasNext() {
            return rank != end;
        }

        @Override
        public KeyValue next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            if (rank < first || rank >= first + node.size) {
                descend();
            }
            KeyValue entry = (KeyValue) node.items[rank - first];
            rank += step;
            return entry;
        }

        private void descend() {
            node = root;
            first = 0;
            while (!node.leaf) {
                int place = 0;
                while (rank >= first + node.child(place).size) {
                    first += node.child(place++).size;
                }
                node = node.child(place);
            }
        }
    }
}
