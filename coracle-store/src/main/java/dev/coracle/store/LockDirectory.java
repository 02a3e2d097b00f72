package dev.coracle.store;

import dev.coracle.RaftException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Shows who holds and who waits for the locks, elections and semaphores of all processes, and frees them. Only those that have a
 * holder or a waiter exist. Each is read at one moment, and different ones at different moments. The futures behave like those
 * of {@link Keys}.
 */
public interface LockDirectory {
    /**
     * A part of the list of locks.
     *
     * @param next the cursor for the rest; null if there is none
     */
    record Page(List<LockState> locks, @Nullable String next) {
        /** Copies the list. */
        public Page {
            locks = List.copyOf(locks);
        }
    }

    /**
     * Lists locks in the order of their keys. One call looks at 50,000 keys at most, so in a store with many other keys a page may
     * be short or empty although more follow. While {@code lockAt("a")} is listed, the keys of {@code lockAt("a/b")} count as
     * its own, and only {@link #find} is certain to show them as a lock.
     *
     * @param namePrefix what the names begin with; empty for all
     * @param cursor empty for the first page, and then the {@link Page#next} of the one before
     * @param limit the most locks to return, from 1 to 1,000
     * @throws IllegalArgumentException if the cursor or the limit is invalid
     */
    CompletableFuture<Page> list(String namePrefix, String cursor, int limit);

    /**
     * The locks of a name: none if it is free, and more than one if several structures have that name, such as a lock and a
     * semaphore.
     */
    CompletableFuture<List<LockState>> find(String name);

    /**
     * Takes a lock from the holder that has a token, and gives it to the next waiter at once. The holder keeps its other locks,
     * and finds its hold lost within half its lease's TTL, unless it has a {@link Contender#warning}. <b>Until then two holds
     * are valid, and only the token protects the resource.</b>
     *
     * <p>If the members check the roles of certificates, this needs {@code coracle:administrator} or that of a member, and
     * otherwise fails with a {@link RaftException} of the kind {@code REFUSED}. This process asks a member for its role, and then
     * deletes the key as any client can. So the role guards against mistakes only.
     *
     * @return the former holder; empty if nobody holds the lock with this token, and nothing has changed
     */
    CompletableFuture<Optional<Contender>> free(String name, long token);

    /**
     * Ends a lease like {@link Keys#revoke}, with the role that {@link #free} needs. Its process loses all locks and other keys on
     * that lease, and learns it at its next renewal.
     */
    CompletableFuture<Long> revoke(long lease);
}
