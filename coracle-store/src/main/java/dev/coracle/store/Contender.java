package dev.coracle.store;

import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A holder of a lock, or a waiter. Its texts come from other processes and may have any characters, so escape them for display.
 *
 * @param token a holder's {@link Hold#token}; for a waiter, the revision in which it has queued
 * @param lease the lease of its key; 0 for a key that somebody has put there without one
 * @param process its {@link Store.Builder#processName}, or the host of ShedLock's holder; null if it has not said who it is
 * @param since when a holder got the lock, by its own clock. It reports that about a second later, so this is null for a
 *     younger hold of another process. It is also null for waiters, for holders of {@link Origin#UNKNOWN}, and while the store is
 *     full. For ShedLock it is estimated from the lease, may be too late after members have restarted, and is null once the
 *     lock was extended or its task has ended.
 * @param reader whether it is a reader of a read-write lock
 * @param value the first 200 characters of the value of an election's leader; otherwise empty
 */
public record Contender(
        long token,
        long lease,
        Origin origin,
        @Nullable String process,
        @Nullable Instant since,
        boolean reader,
        String value) {
    /** What has made the key. */
    public enum Origin {
        /** A {@link Store} that has said who it is, and notices when its key is gone. */
        NAMED,
        /** A task of ShedLock. */
        SHEDLOCK,
        /** One of etcd's clients, an earlier version of Coracle, or a process that found no room for its name. */
        UNKNOWN
    }

    /** What an operator must know who frees this holder's lock; empty if the holder notices that by itself. */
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
