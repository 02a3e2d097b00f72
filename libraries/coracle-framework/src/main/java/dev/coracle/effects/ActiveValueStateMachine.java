package dev.coracle.effects;

import dev.coracle.Codec;
import dev.coracle.ValueStateMachine;
import dev.coracle.ValueStateMachine.Next;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ValueStateMachine} whose commands can also emit events, schedule timers and send messages through
 * {@link Effects}.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results
 * @param <V> the type of the immutable state
 */
public class ActiveValueStateMachine<C, R extends @Nullable Object, V> extends ValueStateMachine<C, R, V>
        implements ActiveStateMachine<C, R> {
    /**
     * The transition function of an {@link ActiveValueStateMachine}, which computes the next state from the current
     * state and a command.
     *
     * @param <C> the type of the commands
     * @param <R> the type of the results
     * @param <V> the type of the immutable state
     */
    @FunctionalInterface
    public interface Rules<C, R extends @Nullable Object, V> {
        /**
         * Applies a command to the given state, and returns the next state together with the command's result. This
         * method must not modify {@code value}.
         */
        Next<V, R> apply(V value, C command, Effects<C> effects);
    }

    /**
     * Holds the {@link Effects} argument of the command that is being applied, so that the transition function can
     * access it.
     */
    private final AtomicReference<@Nullable Effects<C>> current;

    /** Creates a state machine from an initial state, a codec for snapshots of the state, and a transition function. */
    public ActiveValueStateMachine(V initial, Codec<V> codec, Rules<C, R, V> rules) {
        this(initial, codec, Objects.requireNonNull(rules, "rules"), new AtomicReference<>());
    }

    private ActiveValueStateMachine(
            V initial, Codec<V> codec, Rules<C, R, V> rules, AtomicReference<@Nullable Effects<C>> current) {
        super(
                initial,
                codec,
                (value, command) -> rules.apply(
                        value,
                        command,
                        Objects.requireNonNull(current.getAndSet(null), "effects: call apply(command, effects)")));
        this.current = current;
    }

    @Override
    public final R apply(C command, Effects<C> effects) {
        current.set(effects);
        return apply(command);
    }
}
