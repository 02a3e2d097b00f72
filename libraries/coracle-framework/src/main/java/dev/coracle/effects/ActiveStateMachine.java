package dev.coracle.effects;

import dev.coracle.EntryInfo;
import dev.coracle.StateMachine;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A state machine whose commands can also emit events, schedule timers and send messages through {@link Effects}. An
 * implementation may also be a {@code DiskStateMachine} or a {@code QueryableStateMachine}. It requires Coracle's
 * native wire protocol (dialect).
 *
 * <p>If an existing application changes from a plain {@link StateMachine} to this interface, it must pass the
 * application version of that change to {@code RaftBuilder.effectsSince} or, on hosts, {@code GroupType.effectsSince}.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results
 */
public interface ActiveStateMachine<C, R extends @Nullable Object> extends StateMachine<C, R> {
    /**
     * Applies a committed command and returns its result. The rules of {@link StateMachine#apply(Object)} apply, so
     * this method must be deterministic. If it throws, the command's effects are discarded.
     *
     * @param effects collects the events, timers and messages that the command causes
     */
    R apply(C command, Effects<C> effects);

    /**
     * Called when a message that this group sent has come back, for example because the recipient refused it. Returns a
     * compensating command, such as a refund, for this group to apply. This method is called once for each returned
     * message, and its result must depend only on that message. The default returns an empty optional, in which case
     * the message is only logged and counted.
     */
    default Optional<C> onReturned(Returned message) {
        return Optional.empty();
    }

    /**
     * Throws {@link UnsupportedOperationException}, because an active state machine needs the {@link Effects} of each
     * command. Coracle does not call this overload.
     */
    @Override
    default R apply(C command) {
        throw new UnsupportedOperationException(
                "an ActiveStateMachine needs the effects of each command: pass on the EntryInfo, or use RecordingEffects in a test");
    }

    /**
     * Applies a command by passing it, with the {@link Effects} object from the entry, to the overload that takes
     * effects. A wrapper can therefore treat this state machine like a plain {@code StateMachine}.
     */
    @Override
    // The cast is safe, because the entry's Effects object was created for command type C.
    @SuppressWarnings("unchecked")
    default R apply(C command, EntryInfo entry) {
        Optional<Effects<?>> effects = entry.effects();
        return effects.isPresent() ? apply(command, (Effects<C>) effects.get()) : apply(command);
    }
}
