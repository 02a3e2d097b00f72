package dev.coracle.store;

import java.util.List;

/**
 * A point-in-time view of a lock's holders and waiters.
 *
 * @param name the name that the application gave the lock. It may contain any characters, so escape it for display
 * @param holders up to 100 holders, oldest first
 * @param waiters up to 100 waiters, in the order in which they will be served
 * @param unlisted the number of further holders and waiters that the lists omit
 */
public record LockState(String name, Kind kind, List<Contender> holders, List<Contender> waiters, long unlisted) {
    /** The kind of lock. Later versions may add constants. */
    public enum Kind {
        /** A {@link FencedLock} or an {@link Election}, or a lock or election of an etcd client. */
        LOCK,
        /** A {@link FencedReadWriteLock}, which has either several readers or one writer. */
        READ_WRITE_LOCK,
        /** A {@link FencedSemaphore}, which has up to one holder per permit. */
        SEMAPHORE,
        /** A lock taken through ShedLock, which never has waiters. */
        SHEDLOCK
    }

    /** Creates a lock view with unmodifiable copies of the lists. */
    public LockState {
        holders = List.copyOf(holders);
        waiters = List.copyOf(waiters);
    }
}
