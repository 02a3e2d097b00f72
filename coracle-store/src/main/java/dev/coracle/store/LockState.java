package dev.coracle.store;

import java.util.List;

/**
 * Who holds a lock and who waits for it, as of one moment.
 *
 * @param name as the application gave it. It may have any characters, so escape it for display.
 * @param holders the oldest first, up to 100
 * @param waiters in the order in which they will be served, up to 100
 * @param unlisted how many more hold or wait than the lists have
 */
public record LockState(String name, Kind kind, List<Contender> holders, List<Contender> waiters, long unlisted) {
    /** The structure. Later versions may add constants. */
    public enum Kind {
        /** A {@link FencedLock} or an {@link Election}, or the same of etcd's clients. */
        LOCK,
        /** A read-write lock. */
        READ_WRITE_LOCK,
        /** A semaphore. */
        SEMAPHORE,
        /** A lock of ShedLock, which has no waiters. */
        SHEDLOCK
    }

    /** Copies the lists. */
    public LockState {
        holders = List.copyOf(holders);
        waiters = List.copyOf(waiters);
    }
}
