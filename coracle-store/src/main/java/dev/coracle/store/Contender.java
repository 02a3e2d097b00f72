package dev.coracle.store;

import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A process that holds a lock or is waiting for it. The strings come from other processes and may contain any
 * characters, so escape them for display.
 *
 * @param token a holder's fencing {@link Hold#token}, or the revision at which a waiter joined the queue
 * @param lease the ID of the lease on the contender's key, or 0 if the key was written without a lease
 * @param process the {@link Store.Builder#processName}, or the host name of a ShedLock holder; null if the process has
 *     not identified itself
 * @param since when a holder acquired the lock, by its own clock. Another process reports this about a second after
 *     acquiring, and the value is null until then. It is also null for waiters, for holders of {@link Origin#UNKNOWN},
 *     and while the store is full. For ShedLock, it is estimated from the lease, may be too late after members have
 *     restarted, and is null once the lock was extended or its task has ended
 * @param reader whether the contender holds or wants the read lock of a read-write lock
 * @param value for the leader of an election, the first 200 characters of its value; otherwise empty
 */
public record Contender(
        long token,
        long lease,
        Origin origin,
        @Nullable String process,
        @Nullable Instant since,
        boolean reader,
        String value) {
    /** The kind of client that holds or waits for a lock. */
    public enum Origin {
        /** A {@link Store} that has published its process name, and that notices when its lock's key is deleted. */
        NAMED,
        /** A scheduled task that locks through ShedLock. */
        SHEDLOCK,
        /**
         * An unidentified client: an etcd client, an earlier version of Coracle, or a process that could not publish
         * its name because the store was full.
         */
        UNKNOWN
    }

    /**
     * Returns a warning for an operator who is about to force-release this holder's lock, or an empty optional if the
     * holder will notice the loss automatically.
     */
    public Optional<String> warning() {
        return switch (origin) {
            case NAMED -> Optional.empty();
            case SHEDLOCK ->
                Optional.of("ShedLock does not stop a task that has lost its lock, so the task may run twice at once.");
            case UNKNOWN ->
                lease == 0
                        ? Optional.of("The key has no lease, so nothing tells whoever has put it that it is gone.")
                        : Optional.of(
                                "The holder has not said who it is, and may never notice that it has lost the lock."
                                        + " It notices when its lease " + Long.toHexString(lease)
                                        + " is revoked, which also takes all its other locks and keys on that lease.");
        };
    }
}
