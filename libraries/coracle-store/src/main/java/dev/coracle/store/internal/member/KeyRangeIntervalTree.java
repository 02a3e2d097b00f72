package dev.coracle.store.internal.member;

import com.google.protobuf.ByteString;
import dev.coracle.store.Span;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An interval tree, balanced as a treap, that maps key ranges to values. It finds each range that contains a key in
 * logarithmic time. Immutable, so an update that fails halfway has no effect.
 */
final class KeyRangeIntervalTree<V> {
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

    /**
     * A key range and its value.
     *
     * @param end the exclusive end of the range, or null if the range is unbounded
     */
    private record Item<V>(ByteString key, @Nullable ByteString end, long id, V value) {
        /**
         * Returns a pseudorandom priority that is the same in every run of a simulation. This is the mixing function of
         * SplitMix64.
         */
        long priority() {
            long bits = (id ^ (id >>> 30)) * 0xbf58476d1ce4e5b9L;
            bits = (bits ^ (bits >>> 27)) * 0x94d049bb133111ebL;
            return bits ^ (bits >>> 31);
        }

        int compareTo(ByteString otherKey, long otherId) {
            int order = Span.ORDER.compare(key, otherKey);
            return order != 0 ? order : Long.compare(id, otherId);
        }
    }

    /**
     * A treap node. Nodes are ordered by key and ID, and no child has a higher priority than its parent.
     *
     * @param reach the highest range end in this subtree, or null if that is unbounded
     */
    private record Node<V>(
            Item<V> item,
            @Nullable Node<V> left,
            @Nullable Node<V> right,
            @Nullable ByteString reach) {
        static <V> Node<V> of(Item<V> item, @Nullable Node<V> left, @Nullable Node<V> right) {
            return new Node<>(item, left, right, higher(higher(item.end, left), right));
        }

        private static @Nullable ByteString higher(@Nullable ByteString end, @Nullable Node<?> child) {
            return end == null || child == null || !isBelow(end, child.reach) ? end : child.reach;
        }
    }

    private final @Nullable Node<V> root;

    KeyRangeIntervalTree() {
        this(null);
    }

    private KeyRangeIntervalTree(@Nullable Node<V> root) {
        this.root = root;
    }

    /**
     * Returns a copy of this tree with a value added.
     *
     * @param id distinguishes the value from others whose ranges begin at the same key
     */
    KeyRangeIntervalTree<V> plus(Span span, long id, V value) {
        ByteString end = span.isSingle() ? span.key().concat(ZERO) : span.isUnbounded() ? null : span.end();
        return new KeyRangeIntervalTree<>(insert(root, new Item<>(span.key(), end, id, value)));
    }

    KeyRangeIntervalTree<V> minus(Span span, long id) {
        return new KeyRangeIntervalTree<>(remove(root, span.key(), id));
    }

    /** Calls the consumer for each value whose range contains the key, and returns the number of nodes visited. */
    int find(ByteString key, Consumer<V> found) {
        return find(root, key, found);
    }

    private static <V> int find(@Nullable Node<V> node, ByteString key, Consumer<V> found) {
        if (node == null || !isBelow(key, node.reach)) {
            return 0;
        }
        int visits = 1 + find(node.left, key, found);
        if (Span.ORDER.compare(node.item.key, key) > 0) {
            return visits;
        }
        if (isBelow(key, node.item.end)) {
            found.accept(node.item.value);
        }
        return visits + find(node.right, key, found);
    }

    private static boolean isBelow(ByteString key, @Nullable ByteString end) {
        return end == null || Span.ORDER.compare(key, end) < 0;
    }

    private static <V> Node<V> insert(@Nullable Node<V> node, Item<V> item) {
        if (node == null) {
            return Node.of(item, null, null);
        }
        if (node.item.compareTo(item.key, item.id) > 0) {
            Node<V> left = insert(node.left, item);
            return left.item.priority() > node.item.priority()
                    ? Node.of(left.item, left.left, Node.of(node.item, left.right, node.right))
                    : Node.of(node.item, left, node.right);
        }
        Node<V> right = insert(node.right, item);
        return right.item.priority() > node.item.priority()
                ? Node.of(right.item, Node.of(node.item, node.left, right.left), right.right)
                : Node.of(node.item, node.left, right);
    }

    private static <V> @Nullable Node<V> remove(@Nullable Node<V> node, ByteString key, long id) {
        if (node == null) {
            return null;
        }
        int order = node.item.compareTo(key, id);
        if (order == 0) {
            return join(node.left, node.right);
        }
        return order > 0
                ? Node.of(node.item, remove(node.left, key, id), node.right)
                : Node.of(node.item, node.left, remove(node.right, key, id));
    }

    private static <V> @Nullable Node<V> join(@Nullable Node<V> left, @Nullable Node<V> right) {
        if (left == null || right == null) {
            return left == null ? right : left;
        }
        return left.item.priority() > right.item.priority()
                ? Node.of(left.item, left.left, join(left.right, right))
                : Node.of(right.item, join(left, right.left), right.right);
    }
}
