package dev.coracle.entities;

import java.time.Instant;
import java.util.Optional;

/**
 * A timer or message that has been set aside (parked), because its command failed or its command class is paused. A
 * failed command is retried automatically with increasing backoff, so deploying a fix is enough to resolve it. A paused
 * command waits for {@link EntityAdmin#resume}.
 *
 * <p>The strings come from the application and may contain any characters. Later versions may add record components, so
 * use the accessors rather than the constructor or record patterns.
 *
 * @param id the ID to pass to {@link EntityAdmin} to retry or discard the timer or message
 * @param key the key of the entity on which the command runs
 * @param kind whether this is a timer, a message or a compensating command
 * @param source for a timer, its name. For a message, its sender, and for a compensating command, the original
 *     recipient, both as {@code TYPE/KEY}
 * @param command the command in printable form
 * @param reason the reason for the most recent failure
 * @param attempts the number of failed attempts; 0 if the command is parked only because its class is paused
 * @param endedLeaders the number of consecutive attempts during which the leader hung, crashed or was replaced
 * @param since the time at which the timer or message was parked
 * @param nextAttempt the time of the next retry, or {@link #WHEN_RESUMED}
 * @param waiting the number of later messages that are blocked behind this one
 * @param taskType the name of the task's type if this is a {@link Task}, and otherwise empty. Such a
 *     task has the kind {@link Kind#TIMER}, its name as {@code source}, and its input as {@code command}. A task that
 *     was given up is retried only by {@link EntityAdmin#repeat}, unlike those in {@link EntityAdmin#failingTasks}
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
        long waiting,
        Optional<String> taskType) {
    /**
     * The value of {@link #nextAttempt} for a timer or message whose command class is paused. It means that there is no
     * retry until the class is resumed.
     */
    public static final Instant WHEN_RESUMED = Instant.parse("9999-12-31T23:59:59Z");

    /**
     * Tells whether the failed or paused command belongs to a timer, belongs to a message, or is a compensating
     * command.
     */
    public enum Kind {
        /** A timer. While it waits for a retry, the entity's other timers and messages keep running. */
        TIMER,
        /**
         * A message from another entity. While this message waits for a retry, later messages to the same recipient are
         * blocked and stay queued on disk.
         */
        MESSAGE,
        /**
         * A compensating command, which runs on the sender of a message that was refused or undeliverable. While it
         * waits for a retry, the entity's other timers and messages keep running.
         */
        REFUND
    }
}
