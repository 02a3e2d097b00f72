package dev.coracle.store;

import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A process that holds a lock or is waiting for it. The strings come from other processes and may contain any
 * characters, so escape them for display.
 *
 * @param token a holder's fencing {@link Hold#token}, or the revision at which a waiter joined the queue
 * @param lease the ID of the lease attached to the store key that represents this contender, or 0 if that key has no
 *     lease
 * @param process the {@link Store.Builder#processName}, or the host name of a ShedLock holder; null if the process has
 *     not identified itself
 * @param since the time at which a holder acquired the lock, by the holder's clock, or null if it is unknown. A holder
 *     in another process publishes this time about a second after acquiring the lock, unless the store is full. The
 *     time is always null for waiters and for holders of {@link Origin#UNKNOWN}. For a ShedLock holder, the time is
 *     estimated from the lease, and may be too late if members have restarted; it is null once the lock has been
 *     extended or its task has ended
 * @param reader whether the contender holds or wants the read lock of a read-write lock
 * @param value for the leader of an election, its value, cut after 200 characters with an ellipsis; otherwise empty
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
        /**
         * A process that uses Coracle's {@link Store} API and has published its process name. Such a process notices
         * automatically if its lock is force-released.
         */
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
     * Returns a warning to show to an operator before force-releasing this holder's lock, if the holder may not notice
     * that it has lost the lock. Otherwise returns an empty optional.
     */
    public Optional<String> warning() {
        return switch (origin) {
            case NAMED -> Optional.empty();
            case SHEDLOCK ->
                Optional.of(
                        "ShedLock does not stop a task that has lost its lock, so the task may run twice concurrently.");
            case UNKNOWN ->
                lease == 0
                        ? Optional.of("The key has no lease, so its owner is not notified of its deletion.")
                        : Optional.of(
                                "The holder has not identified itself, and may never notice that it has lost the lock. It"
                                        + " notices when its lease " + Long.toHexString(lease)
                                        + " is revoked, which also takes all its other locks and keys on that lease.");
        };
    }
}
