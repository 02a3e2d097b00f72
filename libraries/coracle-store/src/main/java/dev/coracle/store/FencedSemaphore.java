package dev.coracle.store;

import dev.coracle.RaftException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A distributed counting semaphore. Each permit is a {@link Hold}, and closing the hold releases the permit. Waiters
 * are served in FIFO order, and keep retrying while the cluster is unavailable. If a process crashes, its permits are
 * released when its lease expires.
 *
 * <p>Each permit has a greater fencing token than all earlier permits, but <b>a resource must not reject lower
 * tokens</b>, because several permits are valid at once. Use {@link Hold#guard} to fence each holder individually.
 *
 * <p>All methods fail with a {@link StoreException} of kind {@link StoreException.Kind#INVALID} while other processes
 * use the semaphore with a different number of permits. The acquiring methods also fail with a {@code StoreException}
 * if the store is full, and with a {@link RaftException} if the store is closed.
 */
public interface FencedSemaphore {
    /**
     * Blocks until a permit is acquired.
     *
     * @return the permit, which the caller releases by closing it
     */
    Hold acquire() throws InterruptedException;

    /**
     * Blocks until a permit is acquired or the timeout expires. The timeout works as in {@link FencedLock#tryAcquire}.
     *
     * @return the permit, or an empty optional if the timeout expired
     */
    Optional<Hold> tryAcquire(Duration timeout) throws InterruptedException;

    /**
     * Acquires a permit without blocking. The future can be canceled as described for {@link FencedLock#acquireAsync}.
     *
     * @return a future that completes with the permit
     */
    CompletableFuture<Hold> acquireAsync();

    /**
     * Acquires a permit without blocking, waiting for up to the given timeout. The future can be canceled as described
     * for {@link FencedLock#acquireAsync}.
     *
     * @return a future that completes with the permit, or with an empty optional if the timeout expired
     */
    CompletableFuture<Optional<Hold>> tryAcquireAsync(Duration timeout);

    /** Returns the number of permits that are currently free, for monitoring. Blocks for up to the request timeout. */
    int availablePermits();
}
