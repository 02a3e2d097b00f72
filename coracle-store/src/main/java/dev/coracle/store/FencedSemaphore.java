package dev.coracle.store;

import dev.coracle.RaftException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A number of permits, each of which one holder in the cluster has at a time. Waiters are served in the order of their arrival.
 * A permit is a {@link Hold}: closing it gives the permit back, and a process that dies loses its permits when its lease ends.
 *
 * <p>Each hold has a greater token than all that were granted before it. But <b>the tokens of concurrent holders do not fence
 * each other</b>: a resource that refused lower tokens would refuse valid holders. {@link Hold#guard} fences each by itself.
 *
 * <p>All methods fail with a {@link StoreException} of the kind {@link StoreException.Kind#INVALID} while others hold or await
 * the semaphore with another number of permits. Those that wait also fail with one if the store is full, and with a {@link
 * RaftException} if it is closed. While the cluster is unavailable, they keep trying.
 */
public interface FencedSemaphore {
    /** Waits for a permit. */
    Hold acquire() throws InterruptedException;

    /** Waits up to a time, like {@link FencedLock#tryAcquire}. */
    Optional<Hold> tryAcquire(Duration timeout) throws InterruptedException;

    /** Waits without a thread, like {@link FencedLock#acquireAsync}. */
    CompletableFuture<Hold> acquireAsync();

    /** Waits without a thread up to a time, like {@link FencedLock#tryAcquireAsync}. */
    CompletableFuture<Optional<Hold>> tryAcquireAsync(Duration timeout);

    /** How many permits have no holder, for monitoring. Blocks for up to the request timeout. */
    int availablePermits();
}
