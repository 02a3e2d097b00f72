package dev.coracle.store;

import java.util.concurrent.CompletableFuture;

/** A replicated {@code long} that begins at 0. Its methods block or return a future, and fail, as those of {@link StoreMap} do. */
public interface Counter {
    /**
     * Adds a number, once, and returns the sum.
     *
     * @throws StoreException if the sum is no {@code long}
     */
    long add(long delta);

    /** The present value. */
    long get();

    /** Like {@link #add}, with a future. */
    default CompletableFuture<Long> addAsync(long delta) {
        return CompletableFuture.completedFuture(this).thenApply(self -> add(delta));
    }

    /** Like {@link #get}, with a future. */
    default CompletableFuture<Long> getAsync() {
        return CompletableFuture.completedFuture(this).thenApply(self -> get());
    }
}
