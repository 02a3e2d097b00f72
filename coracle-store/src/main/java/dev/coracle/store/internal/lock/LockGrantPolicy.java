package dev.coracle.store.internal.lock;

import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Defines the key layout of a lock or a semaphore, and the rule by which a waiter becomes a holder. A waiter puts its
 * key in the range {@link #waiters}. Unless the lock is free, it waits until the range {@link #rivals} has no older
 * key, and then becomes a holder.
 */
interface LockGrantPolicy {
    /** Returns the key range of the holders. */
    Span holders();

    /** Returns the key range of the waiters. */
    Span waiters();

    /** Returns the range of the conflicting keys, behind which a waiter queues. */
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
