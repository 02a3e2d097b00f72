package dev.coracle.effects;

import dev.coracle.EntryInfo;
import java.time.Instant;

/**
 * What one command causes beside the change of the state. Effects are replicated with the state, and the leader carries them out
 * afterwards. Values are encoded at the call. Valid only during {@link ActiveStateMachine#apply(Object, Effects)}.
 *
 * @param <C> the commands of this group
 */
public interface Effects<C> {
    /** The largest message. A larger one is {@linkplain ActiveStateMachine#onReturned returned} without being sent. */
    int MAX_MESSAGE_BYTES = 64 << 10;

    /** The command's entry in the log. */
    EntryInfo entry();

    /** The {@linkplain EntryInfo#time time of the entry}. For the command of a timer, it is never before the timer's time. */
    default Instant now() {
        return entry().time().orElse(Instant.EPOCH);
    }

    /**
     * Whether effects count. False only for an application with {@code effectsSince}, until all its members have that version; its
     * effects are dropped until then.
     */
    boolean areActive();

    /** Hands an event to the topic's {@link Publisher}: at least once, and in the order of this group's events of that topic. */
    <T> void emit(Topic<T> topic, T event);

    /**
     * Applies a command in this group exactly once, when the leader's clock has reached a time. It replaces a pending timer of
     * the same name. Timers fire in the order of their times, and those of one millisecond in the order of scheduling.
     */
    void schedule(String name, Instant time, C command);

    /** Cancels the pending timer of a name, if there is one. */
    void cancel(String name);

    /**
     * Applies a command in another group of the same hosts exactly once, in the order of this group's messages to it. The result is
     * dropped. If that group refuses the command, or this one is a single {@code Raft},
     * it is {@linkplain ActiveStateMachine#onReturned returned}.
     */
    <T> void send(Recipient<T> recipient, T command);

    /**
     * How many messages of earlier commands a recipient has not confirmed yet; the same on all members. It lets a command be
     * refused while the recipient is away.
     */
    long backlog(Recipient<?> recipient);
}
