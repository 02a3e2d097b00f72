package dev.coracle.store;

import dev.coracle.RaftException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;

/**
 * A lock that one holder in the cluster has at a time, unless it is the read lock of a {@link FencedReadWriteLock}.
 * Waiters are served in the order of their arrival, and a process that dies loses its locks when its lease ends.
 * While the cluster is unavailable, waiters keep trying.
 *
 * <p>{@link #acquire} gives a {@link Hold} that belongs to no thread, and is not reentrant. The methods of {@link Lock} tie a
 * hold to the calling thread, and are reentrant. With a lost hold, {@link #unlock} and a reentrant {@link #lock} throw {@link
 * HoldLostException}. There are no conditions.
 *
 * <p>All methods that wait throw {@link StoreException} if the store is full, and {@link RaftException} if it is closed.
 */
public interface FencedLock extends Lock {
    /** Waits until the lock is acquired. */
    Hold acquire() throws InterruptedException;

    /**
     * Waits up to a time; empty if others had the lock or the cluster did not answer. However short the time is, the cluster
     * gets up to two seconds for its first answer, and the request timeout for each step until it has answered one attempt of this process.
     */
    Optional<Hold> tryAcquire(Duration timeout) throws InterruptedException;

    /**
     * Like {@link #acquire}, but no thread waits. The future's callbacks may block, like those of {@link Keys}. It fails when the
     * store is closed. Calls that are under way at the same time arrive in any order.
     *
     * <p>To give up, cancel or complete the future, for example with {@code orTimeout}. If that succeeds, the waiter leaves the
     * queue, and a lock that was granted at the same moment is released. If the future already has its hold, the caller must
     * close that. Neither a {@code get} that times out nor the end of a future that is derived from this one gives up.
     *
     * @throws UnsupportedOperationException by default; never in Coracle's own stores
     */
    default CompletableFuture<Hold> acquireAsync() {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement acquireAsync");
    }

    /**
     * Like {@link #tryAcquire}, with a future like that of {@link #acquireAsync}.
     *
     * @throws UnsupportedOperationException by default; never in Coracle's own stores
     */
    default CompletableFuture<Optional<Hold>> tryAcquireAsync(Duration timeout) {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement tryAcquireAsync");
    }

    /** The hold that the calling thread has taken with a method of {@link Lock}, for its token. */
    Optional<Hold> currentHold();
}
