package dev.coracle.store;

import java.util.concurrent.CompletableFuture;

/**
 * An acquired lock, semaphore permit or election leadership. A hold lasts until it is closed or lost. Implementations
 * are thread-safe.
 *
 * <p>Each hold is represented by a key in the store, which is attached to the process's lease. The hold is lost if the
 * process cannot renew that lease in time, or if the key is deleted. A connected process notices a deletion within half
 * the lease's TTL.
 *
 * <p>Two holds of an exclusive lock are never valid at the same time, unless a clock jumps or stops, the key is
 * deleted, the lease is revoked, or the cluster is restored or recovered. However, a thread can be paused right after
 * it has checked {@link #isValid}. <b>Only the fencing token reliably protects an external resource.</b>
 */
public interface Hold extends AutoCloseable {
    /**
     * Returns the fencing token, which is greater than the token of every earlier hold. Pass it with each write to a
     * protected resource, which should reject tokens lower than the highest that it has seen.
     */
    long token();

    /**
     * Returns true if this lock, permit or leadership has been neither closed nor lost, judging by the local clock.
     * Once false, the result stays false. This method sends no request.
     */
    boolean isValid();

    /**
     * Returns a future that completes with this hold when it is lost, or when the store is closed while the hold is
     * open. After {@link #close}, the future never completes.
     */
    CompletableFuture<Hold> lost();

    /**
     * Returns a transaction condition that is true only while the store still records this acquisition. The condition
     * is never true after the lock has passed to another holder. Add it to a transaction on the same store, so that the
     * transaction fails if the lock has been lost.
     */
    Compare guard();

    /**
     * Releases this lock, permit or leadership. Blocks for up to the request timeout, and then keeps retrying in the
     * background. Later calls have no effect.
     *
     * @throws HoldLostException if the hold had already been lost, even if that is discovered only during the release
     */
    @Override
    void close();

    /**
     * Invalidates this hold immediately, and releases it in the background. Coracle's own holds do not block in this
     * method, but the default implementation calls {@link #close} on the calling thread.
     *
     * @return a future that completes when {@code close} would return, or fails with {@link HoldLostException} if the
     *     hold had already been lost
     */
    default CompletableFuture<Void> closeAsync() {
        return CompletableFuture.completedFuture(this).thenRun(this::close);
    }
}
