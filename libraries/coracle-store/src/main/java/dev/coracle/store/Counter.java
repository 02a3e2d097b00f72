package dev.coracle.store;

import java.util.concurrent.CompletableFuture;

/**
 * A distributed {@code long} counter that starts at 0. Its methods have the same blocking behavior and exceptions as
 * those of {@link StoreMap}.
 */
public interface Counter {
    /**
     * Atomically adds the given amount to this counter, and returns the new value. The addition is applied only once,
     * even if the request is retried internally.
     *
     * @throws StoreException if the sum overflows a {@code long}
     */
    long add(long delta);

    /** Returns the current value of this counter. */
    long get();

    /**
     * Adds the given amount to this counter without blocking, like {@link #add}.
     *
     * @return a future that completes with the new value
     */
    default CompletableFuture<Long> addAsync(long delta) {
        return CompletableFuture.completedFuture(this).thenApply(self -> add(delta));
    }

    /**
     * Reads this counter without blocking.
     *
     * @return a future that completes with the current value
     */
    default CompletableFuture<Long> getAsync() {
        return CompletableFuture.completedFuture(this).thenApply(self -> get());
    }
}
