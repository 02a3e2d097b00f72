package dev.coracle.store.internal.lock;

import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Where the keys of a lock or a semaphore lie, and when a waiter becomes a holder. A claim enters with a key among the {@link
 * #waiters}. Unless it is free to go on, it waits until no key among the {@link #rivals} is older. Then it is admitted.
 */
interface Admission {
    /** The prefix of the keys of those that hold. */
    Span holders();

    /** The prefix of the keys of those that wait. */
    Span waiters();

    /** The keys that a waiter queues behind. */
    Span rivals();

    /** Whether several waiters can have their turn at once. */
    boolean admitsGroups();

    /** Whether a call that will not wait should enter at all. */
    CompletableFuture<Boolean> mayBeFree();

    /**
     * The transaction that puts a claim's key if it succeeds.
     *
     * @param waits whether the caller would wait for others
     */
    Op.Txn entry(Op.Put put, boolean waits);

    /**
     * Whether the result of {@link #entry} shows that nobody is in the way.
     *
     * @throws StoreException if it shows that the claim can never be admitted
     */
    boolean isFree(Result.Txn entered);

    /**
     * Gives the token of a claim that is free, has had its turn, or whose waiting key another has exchanged; empty if it has lost
     * its place. May be repeated after a failure.
     */
    CompletableFuture<OptionalLong> admit(Claim claim, long createRevision, boolean free);
}
