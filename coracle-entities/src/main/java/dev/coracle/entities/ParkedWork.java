package dev.coracle.entities;

import java.time.Instant;

/**
 * A timer or a message that has failed. It is repeated with growing pauses, so deploying a fix is enough. Its texts come from the application and may
 * have any characters. Later versions may add components: use the accessors.
 *
 * @param id names it for {@link EntityAdmin}
 * @param key the entity on which it runs
 * @param kind what it is
 * @param source the timer's name, or the other entity as {@code TYPE/KEY}
 * @param command as the leader prints it
 * @param reason why it has failed last
 * @param attempts how often it has failed; 0 if it waits because another command of its class may have ended a leader
 * @param endedLeaders how many times in a row its leader has hung, ended or been replaced
 * @param since when it has failed first
 * @param nextAttempt when it is repeated
 * @param waiting how many later messages wait for it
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
    /** What is parked. */
    public enum Kind {
        /** A timer. Nothing waits for it. */
        TIMER,
        /**
         * A message. The entity's later messages wait for it. Beyond 1,000, those with a refund are returned, and the others fill the
         * shard until their senders are held back.
         */
        MESSAGE,
        /** The refund of a message. Nothing waits for it. */
        REFUND
    }
}
