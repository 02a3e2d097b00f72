package dev.coracle.store.internal.lock;

import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Defines which keys represent a lock or a semaphore in the store, and when a waiter acquires it. A waiter joins the
 * queue by writing its key into the range {@link #waiters}. If the lock is not free, the waiter waits until the range
 * {@link #rivals} contains no key that is older than its own. The waiter then becomes a holder.
 */
interface LockGrantPolicy {
    /** Returns the key range of the holders. */
    Span holders();

    /** Returns the key range of the waiters. */
    Span waiters();

    /**
     * Returns the key range of the holders and waiters that conflict with a waiter. The waiter must wait until all
     * older keys in this range are gone.
     */
    Span rivals();

    /** Returns whether several waiters can be admitted together, as readers can. */
    boolean admitsGroups();

    /**
     * Checks whether the lock may be free. A call with a zero timeout uses this check to avoid writing its key to the
     * queue in vain.
     */
    CompletableFuture<Boolean> mayBeFree();

    /**
     * Returns the transaction that adds a waiter's key to the lock's queue.
     *
     * @param waits whether the caller is willing to wait if the lock is taken
     */
    Op.Txn entry(Op.Put put, boolean waits);

    /**
     * Returns whether the result of the {@link #entry} transaction shows that the caller can acquire the lock without
     * waiting.
     *
     * @throws StoreException if the result shows that the caller can never acquire the lock
     */
    boolean isFree(Result.Txn entered);

    /**
     * Makes a waiter a holder, and returns its fencing token, or empty if the waiter has lost its place in the queue.
     * This method is called when the lock is free, when the waiter is first in the queue, or when another waiter has
     * granted it a semaphore permit. It may be retried after a failure.
     */
    CompletableFuture<OptionalLong> admit(LockQueueEntry claim, long createRevision, boolean free);
}
