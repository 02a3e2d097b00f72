package dev.coracle.store;

import dev.coracle.RaftException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;

/**
 * A distributed lock with fencing tokens. It has one holder at a time, unless it is the read lock of a
 * {@link FencedReadWriteLock}. Waiters are served in FIFO order, and keep retrying while the cluster is unavailable. If
 * a process crashes, its locks are released when its lease expires.
 *
 * <p>{@link #acquire} returns a {@link Hold}, which is not tied to a thread and is not reentrant. The methods inherited
 * from {@link Lock} tie the lock to the calling thread, and are reentrant. If the lock has been lost, {@link #unlock}
 * and a reentrant {@link #lock} throw {@link HoldLostException}. Conditions are not supported.
 *
 * <p>All blocking methods throw {@link StoreException} if the store is full, and {@link RaftException} if the store is
 * closed.
 */
public interface FencedLock extends Lock {
    /**
     * Blocks until this lock is acquired.
     *
     * @return the hold, which provides the fencing token; close it to release the lock
     */
    Hold acquire() throws InterruptedException;

    /**
     * Blocks until this lock is acquired or the timeout expires.
     *
     * <p>This method can take longer than a short timeout, because it needs a response from the cluster to know whether
     * the lock is free. It waits up to two seconds for that response. If the cluster has never responded to a lock
     * attempt of this process, each request may instead take the whole request timeout.
     *
     * @return the acquired lock, or an empty optional if the lock was held by others or the cluster did not respond in
     *     time
     */
    Optional<Hold> tryAcquire(Duration timeout) throws InterruptedException;

    /**
     * Acquires this lock without blocking. Concurrent calls may join the queue of waiters in any order. The future
     * fails if the store is closed. Callbacks on the future are allowed to block, as described for {@link Keys}.
     *
     * <p>To stop waiting, cancel or complete the future, for example with {@code orTimeout}. If the cancellation
     * succeeds, the waiter leaves the queue, and a lock that was granted concurrently is released. If the future has
     * already completed with a {@link Hold}, the caller must close that hold. A {@code get} that times out does not
     * stop the wait, and neither does canceling a dependent future.
     *
     * @return a future that completes with the acquired lock
     * @throws UnsupportedOperationException in the default implementation, which Coracle's stores override
     */
    default CompletableFuture<Hold> acquireAsync() {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement acquireAsync");
    }

    /**
     * Acquires this lock without blocking, waiting for up to the given timeout. The future can be canceled as described
     * for {@link #acquireAsync}.
     *
     * @return a future that completes with the hold, or with an empty optional if the timeout expired
     * @throws UnsupportedOperationException in the default implementation, which Coracle's stores override
     */
    default CompletableFuture<Optional<Hold>> tryAcquireAsync(Duration timeout) {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement tryAcquireAsync");
    }

    /**
     * Returns the hold that the calling thread acquired through a {@link Lock} method such as {@link #lock}, or an
     * empty optional if there is none. Use it to get the fencing token.
     */
    Optional<Hold> currentHold();
}
