package dev.coracle.entities;

import java.time.Instant;

/**
 * A timer or message that has failed, or whose command class is paused. Failed work is retried with increasing
 * backoff, so deploying a fix is enough to resolve it. Paused work waits for {@link EntityAdmin#resume}.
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
 * @param attempts the number of failed attempts; 0 if the work is parked only because its class is paused
 * @param endedLeaders the number of consecutive attempts during which the leader hung, crashed or was replaced
 * @param since the time at which the work was parked
 * @param nextAttempt the time of the next retry, or {@link #WHEN_RESUMED}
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
    /** The {@link #nextAttempt} of work whose command class is paused. */
    public static final Instant WHEN_RESUMED = Instant.parse("9999-12-31T23:59:59Z");

    /** The kind of parked work. */
    public enum Kind {
        /** A timer. It does not block any other work. */
        TIMER,
        /** A message. It blocks later messages to the same entity, which wait on disk. */
        MESSAGE,
        /** A compensating command (refund) of a message. It does not block any other work. */
        REFUND
    }
}
