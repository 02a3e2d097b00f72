package dev.coracle.store;

import dev.coracle.RaftException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Lists the holders and waiters of the locks, elections and semaphores of all processes, and lets an operator
 * force-release them. A lock is listed only while it has a holder or waiter. Each lock is read atomically, but
 * different locks may be read at different times. The futures behave like those of {@link Keys}.
 */
public interface LockDirectory {
    /**
     * One page of a listing of locks.
     *
     * @param next the cursor for the next page, or null if this is the last page
     */
    record Page(List<LockState> locks, @Nullable String next) {
        /** Creates a page with an unmodifiable copy of the list. */
        public Page {
            locks = List.copyOf(locks);
        }
    }

    /**
     * Lists locks in key order. One call scans at most 50,000 keys, so in a store with many other keys, a page may be
     * short or empty even though more locks follow.
     *
     * <p>Locks from {@link Store#lockAt} can have nested names, such as {@code a} and {@code a/b}. While {@code a} is
     * in use, the holders and waiters of {@code a/b} are listed under {@code a}. Use {@link #find} to look up the
     * nested lock itself.
     *
     * @param namePrefix the prefix of the lock names to list, or an empty string for all
     * @param cursor an empty string for the first page, or the previous page's {@link Page#next}
     * @param limit the maximum number of locks to return, from 1 to 1,000
     * @return a future that completes with one page of locks
     * @throws IllegalArgumentException if the cursor or the limit is invalid
     */
    CompletableFuture<Page> list(String namePrefix, String cursor, int limit);

    /**
     * Looks up the holders and waiters of the lock with the given name.
     *
     * @return a future that completes with an empty list if the lock is free, or with several entries if, for example,
     *     a lock and a semaphore share the name
     */
    CompletableFuture<List<LockState>> find(String name);

    /**
     * Force-releases a lock from the holder with the given fencing token, so that the next waiter acquires it
     * immediately. The former holder keeps its other locks.
     *
     * <p>The former holder notices the loss within half its lease's TTL, unless {@link Contender#warning} says
     * otherwise. <b>Until then, two processes believe that they hold the lock, and only the fencing token protects the
     * resource.</b>
     *
     * <p>If the members check certificate roles, the caller needs the administrator or member role. Without it, the
     * request fails with a {@link RaftException} of kind {@code REFUSED}. The role check only guards against mistakes,
     * because any client is allowed to delete the lock's key directly.
     *
     * @return a future that completes with the former holder, or with an empty optional if no holder has this token
     */
    CompletableFuture<Optional<Contender>> free(String name, long token);

    /**
     * Revokes a lease like {@link Keys#revoke}. If the members check certificate roles, the caller needs the
     * administrator or member role. The process that owns the lease loses all locks and other keys attached to it, and
     * notices the loss when it next tries to renew the lease.
     *
     * @return a future that completes with the store's revision after the revocation
     */
    CompletableFuture<Long> revoke(long lease);
}
