package dev.coracle.testkit.history;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A node of the {@link Search}: the set of effects that have been placed in the order so far, and the model's state
 * after them. Configurations are equal if they have the same required effects and the same state. They may still differ
 * in their optional effects; see {@link #dominates}.
 */
final class Configuration<S extends @Nullable Object> {
    /**
     * The index of the first required effect that is not placed yet. Required effects are sorted by their end times.
     */
    final int rank;
    /**
     * A bit set of the required effects after {@link #rank} that are already placed. Bit i of word w stands for the
     * effect {@code (rank / 64 + w) * 64 + i}. The last word is not zero.
     */
    final long[] placed;
    /** A bit set of the optional effects that are placed. The last word is not zero. */
    final long[] used;
    /** For each replica, the index of its first stale read that is not placed yet. */
    final int[] nextStaleReads;

    final S state;
    final @Nullable Configuration<S> parent;
    /**
     * The effects that were placed since {@link #parent}, in order. A required effect is given by its index, and an
     * optional effect by the bitwise complement of its index.
     */
    final int[] steps;

    private final int hash;

    /**
     * The lowest rank among the configurations from which one step leads to this one; -1 for a starting configuration.
     */
    int fromRank;
    /** How many of the three groups of this configuration's successors the search has examined. */
    int stage;
    /** An equal configuration that was found earlier and uses other optional effects, or null. */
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
     * Tells whether this configuration has used no optional effect that the equal configuration {@code other} has not.
     * Every continuation of {@code other} is then possible from here too.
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
