package dev.coracle.store.internal.lock;

import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Defines the key layout of a lock or a semaphore, and the rule by which a waiter becomes a holder. A claim puts its
 * key in {@link #waiters}. Unless the lock is free, it waits until {@link #rivals} has no older key, and is then
 * admitted.
 */
interface LockAdmissionRule {
    /** Returns the key range of the holders. */
    Span holders();

    /** Returns the key range of the waiters. */
    Span waiters();

    /** Returns the range of the conflicting keys, behind which a waiter queues. */
    Span rivals();

    /** Returns whether several waiters can be admitted together, as readers can. */
    boolean admitsGroups();

    /** Checks whether the lock may be free, so that it is worthwhile for a call with a zero timeout to put its key. */
    CompletableFuture<Boolean> mayBeFree();

    /**
     * Returns the transaction that puts a claim's key if its conditions hold.
     *
     * @param waits whether the caller is willing to wait for other holders
     */
    Op.Txn entry(Op.Put put, boolean waits);

    /**
     * Returns whether the result of {@link #entry} shows that the claim can be admitted without waiting.
     *
     * @throws StoreException if the result shows that the claim can never be admitted
     */
    boolean isFree(Result.Txn entered);

    /**
     * Turns a claim into a holder, and returns its fencing token, or empty if the claim has lost its place. Called when
     * the lock is free, the claim is first, or another waiter has exchanged its waiting key. May be retried after a
     * failure.
     */
    CompletableFuture<OptionalLong> admit(LockClaim claim, long createRevision, boolean free);
}
