package dev.coracle.store.internal.lock;

import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Defines which keys represent a lock or a semaphore in the store, and when a waiter acquires the lock. A waiter joins
 * the queue by writing a key into the range {@link #waiters}. It becomes a holder once the range {@link #rivals} has no
 * key that was created before its own.
 */
interface LockGrantPolicy {
    /** Returns the range of store keys that represent the lock's holders. */
    Span holders();

    /** Returns the key range of the waiters. */
    Span waiters();

    /**
     * Returns the range of store keys that can block a waiter. A waiter is blocked by every key in this range that was
     * created before its own.
     */
    Span rivals();

    /** Returns whether several waiters can acquire the lock together, as readers can. */
    boolean admitsGroups();

    /**
     * Returns false if the lock is certainly taken. An acquisition with a zero timeout checks this first, so that it
     * does not join the lock's queue in vain.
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
     * Turns a waiter into a holder. Returns the fencing token, or empty if the waiter has lost its place in the queue.
     * Called when the lock is free, when the waiter is first in the queue, or when another waiter has granted this one
     * a semaphore permit. The call may be retried after a failure.
     */
    CompletableFuture<OptionalLong> admit(LockQueueEntry claim, long createRevision, boolean free);
}
