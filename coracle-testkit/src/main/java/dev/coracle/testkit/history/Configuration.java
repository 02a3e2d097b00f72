package dev.coracle.testkit.history;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A node of the {@link Search} for a linearization: the operations that are linearized so far, and the model's state
 * after them. Answered operations are <em>required</em>, and unanswered ones are <em>optional</em>. {@code equals}
 * compares only the required operations and the state; {@link #dominates} compares the optional ones.
 */
final class Configuration<S extends @Nullable Object> {
    /**
     * The index of the first answered operation that is not linearized yet. Answered operations are sorted by their end
     * times.
     */
    final int rank;
    /**
     * The answered operations that were linearized ahead of their turn: their indexes are higher than {@link #rank}.
     * This is a bit set that omits the leading words. Bit i of word w stands for the index
     * {@code (rank / 64 + w) * 64 + i}. The last word is not zero.
     */
    final long[] placed;
    /** A bit set of the unanswered operations that the linearization includes so far. The last word is not zero. */
    final long[] used;
    /**
     * For each replica, where the search continues in that replica's list of stale reads: the position of the first
     * read that is not linearized yet. Some later reads in the list may already be linearized.
     */
    final int[] nextStaleReads;

    final S state;
    final @Nullable Configuration<S> parent;
    /**
     * The operations that were linearized since {@link #parent}, in order. An answered operation is stored as its
     * index, and an unanswered one as {@code ~index}.
     */
    final int[] steps;

    private final int hash;

    /**
     * Tells at which point of the history this node's state first arises (see {@code Search.statesAt}). The search may
     * reach this node from several predecessors, and this is the lowest {@link #rank} of any of them. It is -1 if the
     * search started at this node.
     */
    int fromRank;
    /**
     * The search expands a node in three stages (see {@code Search.follow}). This is the number of stages that are
     * done.
     */
    int stage;
    /**
     * Links the visited search nodes that differ only in their unanswered operations. The search walks this list to see
     * whether an older node makes a new one redundant. Points to the next older node; null at the end of the list.
     */
    @Nullable
    Configuration<S> earlierEqual;

    Configuration(
            int rank,
            long[] placed,
            long[] used,
            int[] nextStaleReads,
            S state,
            @Nullable Configuration<S> parent,
            int[] steps) {
        this.rank = rank;
        this.placed = placed;
        this.used = used;
        this.nextStaleReads = nextStaleReads;
        this.state = state;
        this.parent = parent;
        this.steps = steps;
        this.fromRank = parent == null ? -1 : parent.rank;
        this.hash = (31 * rank + Arrays.hashCode(placed)) * 31 + Objects.hashCode(state);
    }

    boolean isPlaced(int effect) {
        return Bits.get(placed, effect - (rank & -Long.SIZE));
    }

    boolean isUsed(int option) {
        return Bits.get(used, option);
    }

    /**
     * Tells whether this search node makes {@code other} redundant. The two nodes must have the same answered
     * operations and state. Returns true if {@code other} has linearized every unanswered operation that this node has.
     * Then every continuation of {@code other} is possible from this node too.
     */
    boolean dominates(Configuration<S> other) {
        return Bits.contains(other.used, used);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Configuration<?> that
                && hash == that.hash
                && rank == that.rank
                && Arrays.equals(placed, that.placed)
                && Objects.equals(state, that.state);
    }

    @Override
    public int hashCode() {
        return hash;
    }
}
