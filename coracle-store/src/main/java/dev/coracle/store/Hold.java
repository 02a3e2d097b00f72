package dev.coracle.store;

import java.util.concurrent.CompletableFuture;

/**
 * The possession of a lock, or the leadership of an election. It lasts until it is closed, until the process has failed to
 * renew its lease for too long, or until it finds its key deleted, which a connected process does within half the lease's TTL.
 * Any thread may use it.
 *
 * <p>Two holds of one lock are never valid at once, unless a clock jumps or stands still, or somebody deletes the key, revokes
 * the lease, restores a backup or recovers a cluster that has lost its majority. But a thread can pause right after {@link #isValid}. <b>Only the token protects a
 * resource.</b>
 */
public interface Hold extends AutoCloseable {
    /** A number that is greater than that of every earlier hold. A resource should refuse tokens lower than it has seen. */
    long token();

    /** Whether the hold is neither closed nor lost, by this process's clock. Once false, it stays false. Asks nobody. */
    boolean isValid();

    /** Completes when the hold is lost, and also when the store is closed before it. It never completes after {@link #close}. */
    CompletableFuture<Hold> lost();

    /** A condition that is true as long as the hold's key exists, and so never once a later hold does. It fences a transaction on the same store. */
    Compare guard();

    /**
     * Releases the hold. Waits for the cluster up to the request timeout, and goes on trying in the background after that. Only
     * the first call has an effect.
     *
     * @throws HoldLostException if the hold was lost before, also if only the release finds its key deleted
     */
    @Override
    void close();

    /**
     * Like {@link #close}, with a future. The hold is invalid at once. The future fails with {@link HoldLostException} if the hold
     * was lost before. In other implementations than Coracle's, this by default runs {@code close} on the calling thread.
     */
    default CompletableFuture<Void> closeAsync() {
        return CompletableFuture.completedFuture(this).thenRun(this::close);
    }
}
