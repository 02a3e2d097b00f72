package dev.coracle.effects;

import dev.coracle.EntryInfo;
import dev.coracle.StateMachine;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A state machine whose commands have {@link Effects}. It may also be a {@code DiskStateMachine} or a {@code
 * QueryableStateMachine}. It needs the native dialect.
 *
 * <p>An application that has applied commands as a plain {@link StateMachine} must set {@code effectsSince} when it becomes one
 * of these.
 *
 * @param <C> the commands
 * @param <R> the results
 */
public interface ActiveStateMachine<C, R extends @Nullable Object> extends StateMachine<C, R> {
    /** Applies a command by the rules of {@link StateMachine#apply(Object)}. Its effects count only if this method returns. */
    R apply(C command, Effects<C> effects);

    /**
     * Chooses the command that this group applies when a recipient has refused one of its messages, such as a refund. Called once
     * for each such message, and must depend on nothing else. By default there is none, and the message is only logged and counted.
     */
    default Optional<C> onReturned(Returned message) {
        return Optional.empty();
    }

    /** Members do not call this method. */
    @Override
    default R apply(C command) {
        throw new UnsupportedOperationException(
                "an ActiveStateMachine needs the effects of each command: pass on the EntryInfo, or use RecordingEffects in a test");
    }

    /** Takes the effects from the entry, so that a wrapper of this machine need not know them. */
    @Override
    @SuppressWarnings("unchecked") // The member has made the effects for this machine's commands.
    default R apply(C command, EntryInfo entry) {
        Optional<Effects<?>> effects = entry.effects();
        return effects.isPresent() ? apply(command, (Effects<C>) effects.get()) : apply(command);
    }
}
