package dev.coracle.effects;

import dev.coracle.EntryInfo;
import java.time.Instant;

/**
 * Lets a command emit events, schedule timers and send messages, in addition to changing the state. These effects are
 * replicated atomically with the state change, and the leader carries them out afterward, as in a transactional outbox.
 *
 * <p>Values are serialized as soon as they are passed in. An instance is valid only during
 * {@link ActiveStateMachine#apply(Object, Effects)}.
 *
 * @param <C> the type of this group's commands
 */
public interface Effects<C> {
    /**
     * The maximum size of a message, in bytes. A larger message is {@linkplain ActiveStateMachine#onReturned returned}
     * to its sender without being sent.
     */
    int MAX_MESSAGE_BYTES = 64 << 10;

    /** Returns information about the log entry of the current command. */
    EntryInfo entry();

    /**
     * Returns the {@linkplain EntryInfo#time timestamp} of the current command's log entry, which is the same on all
     * members. If a timer triggered the command, the result is never earlier than the timer's due time.
     */
    default Instant now() {
        return entry().time().orElse(Instant.EPOCH);
    }

    /**
     * Returns true if events, messages and timers are enabled. They are disabled only during a rolling upgrade, until
     * all members run the application version given in {@code RaftBuilder.effectsSince}. While they are disabled,
     * anything that a command emits, sends or schedules is discarded.
     */
    boolean areActive();

    /**
     * Emits an event, which the leader later passes to the topic's {@link Publisher}. Events are published at least
     * once, in the order in which this group emitted them to the topic.
     */
    <T> void emit(Topic<T> topic, T event);

    /**
     * Schedules a timer that applies a command in this group exactly once, when the leader's clock reaches the given
     * time. A pending timer with the same name is replaced. Timers fire in the order of their due times; timers that
     * are due in the same millisecond fire in the order in which they were scheduled.
     */
    void schedule(String name, Instant time, C command);

    /** Cancels the pending timer with the given name. Does nothing if there is no such timer. */
    void cancel(String name);

    /**
     * Sends a command as a one-way message to another group in the same cluster of hosts. The recipient applies the
     * command exactly once, in the order in which this group sent messages to it, and the result is ignored. The
     * message is {@linkplain ActiveStateMachine#onReturned returned} if the recipient refuses it, or if the sender is a
     * standalone {@code Raft}.
     */
    <T> void send(Recipient<T> recipient, T command);

    /**
     * Returns the number of unacknowledged messages to the given recipient, excluding those sent by the current
     * command. The number is the same on all members, so a command can use it to refuse new work while the recipient is
     * unavailable.
     */
    long backlog(Recipient<?> recipient);
}
