package dev.coracle.testkit.history;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A node of the {@link LinearizationSearch} for a linearization. A node holds the operations that are linearized (put in order) so
 * far, and the state of the model after those operations. A linearization must include every operation whose client got
 * an answer, and may include unanswered operations. {@code equals} compares only the answered operations and the state;
 * {@link #dominates} compares the unanswered operations.
 */
final class LinearizationSearchState<S extends @Nullable Object> {
    /**
     * The number of operations at the start of the history that this search node has linearized without a gap. Only
     * operations that got a response count, in the order in which they returned.
     */
    final int rank;
    /**
     * A bit set of the operations that got a response and are already linearized. All operations with an index below
     * {@link #rank} are linearized. To save memory, the array starts at the word for {@code rank}: bit i of element w
     * stands for the index {@code (rank / 64 + w) * 64 + i}. Trailing zero elements are cut off.
     */
    final long[] placed;
    /**
     * A bit set of the operations that never got a response, but that this search node assumes to have taken effect.
     * Trailing zero elements of the array are cut off.
     */
    final long[] used;
    /**
     * For each replica, the position of the first stale read that this search node has not linearized yet. The position
     * refers to the search's list of that replica's stale reads. It lets the search skip the reads that are already
     * linearized.
     */
    final int[] nextStaleReads;

    final S state;
    final @Nullable LinearizationSearchState<S> parent;
    /**
     * The operations that this search node appends to the partial linearization of its {@link #parent}, in order. An
     * answered operation is stored as its index, and an unanswered one as {@code ~index}.
     */
    final int[] steps;

    private final int hash;

    /**
     * The least progress that any direct predecessor of this search node had made, or -1 for an initial node. Progress
     * is measured by {@link #rank}, the length of the history's linearized prefix.
     */
    int fromRank;
    /**
     * The number of times that {@code LinearizationSearch.follow} has expanded this search node, from 0 to 3. Each
     * expansion tries a different category of operations as the next step of the linearization.
     */
    int stage;
    /**
     * The next older node in a linked list of visited search nodes; null at the end of the list. The nodes of one list
     * differ only in which unanswered operations they have linearized. The search walks the list to see whether an
     * older node makes a new node redundant.
     */
    @Nullable
    LinearizationSearchState<S> earlierEqual;

    LinearizationSearchState(
            int rank,
            long[] placed,
            long[] used,
            int[] nextStaleReads,
            S state,
            @Nullable LinearizationSearchState<S> parent,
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
        return BitSetUtils.get(placed, effect - (rank & -Long.SIZE));
    }

    boolean isUsed(int option) {
        return BitSetUtils.get(used, option);
    }

    /**
     * Tells whether the search can skip the node {@code other}, because every way to continue from {@code other} is
     * also possible from this node. That is the case if this node's linearized unanswered operations are a subset of
     * those of {@code other}. The caller must ensure that both nodes have the same answered operations and the same
     * model state.
     */
    boolean dominates(LinearizationSearchState<S> other) {
        return BitSetUtils.contains(other.used, used);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof LinearizationSearchState<?> that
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
