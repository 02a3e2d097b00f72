package dev.coracle.entities;

import java.time.Instant;

/**
 * A timer or message that has failed and is parked until its next retry. Parked work is retried with increasing
 * backoff, so deploying a fix is enough to resolve it.
 *
 * <p>The strings come from the application and may contain any characters. Later versions may add record components, so
 * use the accessors rather than the constructor or record patterns.
 *
 * @param id the ID to pass to {@link EntityAdmin} to retry or discard the work
 * @param key the key of the entity on which the command runs
 * @param kind whether the work is a timer, a message or a compensating command
 * @param source the timer's name, or the other entity of the message as {@code TYPE/KEY}
 * @param command the command in printable form
 * @param reason the reason for the most recent failure
 * @param attempts the number of failed attempts; 0 if the work is parked only because another command of the same class
 *     is suspected of crashing a leader
 * @param endedLeaders the number of consecutive attempts during which the leader hung, crashed or was replaced
 * @param since the time of the first failure
 * @param nextAttempt the time of the next retry
 * @param waiting the number of later messages that are blocked behind this one
 */
public record ParkedWork(
        String id,
        String key,
        Kind kind,
        String source,
        String command,
        String reason,
        int attempts,
        int endedLeaders,
        Instant since,
        Instant nextAttempt,
        long waiting) {
    /** The kind of work that has failed and is waiting for a retry. */
    public enum Kind {
        /** A failed timer. It does not block any other work. */
        TIMER,
        /**
         * A failed message. It blocks later messages to the same entity. Once 1,000 messages are blocked, further
         * messages that have a compensating command are returned to their senders. The others accumulate in the shard
         * until backpressure holds back their senders.
         */
        MESSAGE,
        /** A failed compensating command (refund) of a message. It does not block any other work. */
        REFUND
    }
}
