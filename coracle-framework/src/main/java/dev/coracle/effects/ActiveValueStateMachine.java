package dev.coracle.effects;

import dev.coracle.Codec;
import dev.coracle.ValueStateMachine;
import dev.coracle.ValueStateMachine.Next;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ValueStateMachine} whose commands have effects.
 *
 * @param <C> the commands
 * @param <R> the results
 * @param <V> the state
 */
public class ActiveValueStateMachine<C, R extends @Nullable Object, V> extends ValueStateMachine<C, R, V>
        implements ActiveStateMachine<C, R> {
    /**
     * The function of a machine.
     *
     * @param <C> the commands
     * @param <R> the results
     * @param <V> the state
     */
    @FunctionalInterface
    public interface Rules<C, R extends @Nullable Object, V> {
        /** Applies a command. It must not modify the state that it gets. */
        Next<V, R> apply(V value, C command, Effects<C> effects);
    }

    /** The effects of the command that is being applied. */
    private final AtomicReference<@Nullable Effects<C>> current;

    /** Creates a machine, with the parameters of a {@link ValueStateMachine}. */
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
