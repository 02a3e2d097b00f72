package dev.coracle.store;

/** A replicated {@code long} that begins at 0. Its methods block, and fail as those of {@link StoreMap} do. */
public interface Counter {
    /**
     * Adds a number, once, and returns the sum.
     *
     * @throws StoreException if the sum is no {@code long}
     */
    long add(long delta);

    /** The present value. */
    long get();
}
