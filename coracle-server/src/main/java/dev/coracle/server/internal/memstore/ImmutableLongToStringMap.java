package dev.coracle.server.internal.memstore;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An immutable sorted map from unsigned 64-bit integers to strings. An update returns a new map that shares all
 * unchanged tree nodes with the old one. Any thread can therefore read a map at any time, and taking a snapshot only
 * copies a reference.
 *
 * <p>The map is an AVL tree, because its depth must be bounded for any keys that clients choose. In a tree without that
 * guarantee, crafted keys could cause a stack overflow on all members at the same log entry.
 */
final class ImmutableLongToStringMap {
    /** The map without entries. */
    static final ImmutableLongToStringMap EMPTY = new ImmutableLongToStringMap(null, 0, 0);

    /** The heap overhead of one entry with compressed pointers: the tree node, the string and its array header. */
    private static final int ENTRY_BYTES = 80;

    /** Receives the map's entries one at a time. */
    @FunctionalInterface
    interface Visitor {
        void visit(long key, String value) throws IOException;
    }

    private record Node(
            long key,
            String value,
            @Nullable Node left,
            @Nullable Node right,
            int height) {
        Node(long key, String value, @Nullable Node left, @Nullable Node right) {
            this(key, value, left, right, 1 + Math.max(heightOf(left), heightOf(right)));
        }

        static int heightOf(@Nullable Node node) {
            return node == null ? 0 : node.height;
        }
    }

    private final @Nullable Node root;
    private final long size;
    private final long heapBytes;

    private ImmutableLongToStringMap(@Nullable Node root, long size, long heapBytes) {
        this.root = root;
        this.size = size;
        this.heapBytes = heapBytes;
    }

    /** Returns the number of entries. */
    long size() {
        return size;
    }

    /** Returns the approximate heap usage of this map in bytes. */
    long heapBytes() {
        return heapBytes;
    }

    /** Returns the height of the tree. */
    int height() {
        return Node.heightOf(root);
    }

    /** The value at {@code key}, or null. */
    @Nullable
    String get(long key) {
        Node node = root;
        while (node != null) {
            int order = Long.compareUnsigned(key, node.key);
            if (order == 0) {
                return node.value;
            }
            node = order < 0 ? node.left : node.right;
        }
        return null;
    }

    /** Returns a copy of this map with {@code key} set to {@code value}. */
    ImmutableLongToStringMap put(long key, String value) {
        String old = get(key);
        return new ImmutableLongToStringMap(
                put(root, key, value), old == null ? size + 1 : size, heapBytes + heapBytes(value) - heapBytes(old));
    }

    /** Returns a copy of this map without {@code key}. */
    ImmutableLongToStringMap remove(long key) {
        String old = get(key);
        return old == null
                ? this
                : new ImmutableLongToStringMap(remove(root, key), size - 1, heapBytes - heapBytes(old));
    }

    /**
     * Estimates the heap usage of an entry with this value. A string uses one byte per character, or two if any
     * character is outside Latin-1.
     */
    private static long heapBytes(@Nullable String value) {
        if (value == null) {
            return 0;
        }
        for (int i = 0; i < value.length(); i++) {
            if (value.charAt(i) > 0xff) {
                return ENTRY_BYTES + 2L * value.length();
            }
        }
        return ENTRY_BYTES + (long) value.length();
    }

    /**
     * Returns up to {@code most} entries after a key, in ascending order. The page also ends once its values total
     * {@code mostCharacters}.
     *
     * @param key the key to start after, or null to start at the beginning
     */
    List<Map.Entry<Long, String>> after(@Nullable Long key, int most, long mostCharacters) {
        List<Map.Entry<Long, String>> entries = new ArrayList<>();
        long characters = 0;
        Node next = behind(key);
        while (next != null && entries.size() < most && characters < mostCharacters) {
            entries.add(Map.entry(next.key, next.value));
            characters += next.value.length();
            next = behind(next.key);
        }
        return entries;
    }

    /** Returns the node with the lowest key above {@code key}, or the first node if {@code key} is null. */
    private @Nullable Node behind(@Nullable Long key) {
        Node found = null;
        Node node = root;
        while (node != null) {
            boolean isBehind = key == null || Long.compareUnsigned(node.key, key) > 0;
            found = isBehind ? node : found;
            node = isBehind ? node.left : node.right;
        }
        return found;
    }

    private static Node put(@Nullable Node node, long key, String value) {
        if (node == null) {
            return new Node(key, value, null, null);
        }
        int order = Long.compareUnsigned(key, node.key);
        if (order == 0) {
            return new Node(key, value, node.left, node.right, node.height);
        }
        return order < 0
                ? balanced(node, put(node.left, key, value), node.right)
                : balanced(node, node.left, put(node.right, key, value));
    }

    private static @Nullable Node remove(@Nullable Node node, long key) {
        if (node == null) {
            return null;
        }
        int order = Long.compareUnsigned(key, node.key);
        if (order < 0) {
            return balanced(node, remove(node.left, key), node.right);
        }
        if (order > 0) {
            return balanced(node, node.left, remove(node.right, key));
        }
        if (node.left == null || node.right == null) {
            return node.left == null ? node.right : node.left;
        }
        Node next = node.right;
        while (next.left != null) {
            next = next.left;
        }
        return balanced(next, node.left, remove(node.right, next.key));
    }

    /**
     * Joins two subtrees and the entry in {@code top} into a balanced tree. The subtrees' heights may differ by at most
     * two.
     */
    private static Node balanced(Node top, @Nullable Node left, @Nullable Node right) {
        int lean = Node.heightOf(left) - Node.heightOf(right);
        if (lean > 1) {
            Node high = Objects.requireNonNull(left);
            if (Node.heightOf(high.left) >= Node.heightOf(high.right)) {
                return above(high, high.left, above(top, high.right, right));
            }
            Node middle = Objects.requireNonNull(high.right);
            return above(middle, above(high, high.left, middle.left), above(top, middle.right, right));
        }
        if (lean < -1) {
            Node high = Objects.requireNonNull(right);
            if (Node.heightOf(high.right) >= Node.heightOf(high.left)) {
                return above(high, above(top, left, high.left), high.right);
            }
            Node middle = Objects.requireNonNull(high.left);
            return above(middle, above(top, left, middle.left), above(high, middle.right, high.right));
        }
        return above(top, left, right);
    }

    private static Node above(Node entry, @Nullable Node left, @Nullable Node right) {
        return new Node(entry.key, entry.value, left, right);
    }

    /** Passes all entries to {@code visitor} in ascending key order. */
    void forEach(Visitor visitor) throws IOException {
        forEach(root, visitor);
    }

    private static void forEach(@Nullable Node node, Visitor visitor) throws IOException {
        if (node != null) {
            forEach(node.left, visitor);
            visitor.visit(node.key, node.value);
            forEach(node.right, visitor);
        }
    }
}
