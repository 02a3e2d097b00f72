package dev.coracle;

import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A state machine whose state is a single immutable value, so that it needs no snapshot code.
 *
 * <pre>{@code
 * ValueStateMachine<Long, Long, Long> counter =
 *         new ValueStateMachine<>(0L, Codec.int64(), (sum, number) -> new Next<>(sum + number, sum + number));
 * }</pre>
 *
 * <p>Subclass it to give the state machine a name, or to implement {@link QueryableStateMachine}. A snapshot is the
 * encoded value, which is built in memory. If the state is too large for that, implement {@link StateMachine} directly.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results
 * @param <V> the type of the immutable state
 */
public class ValueStateMachine<C, R extends @Nullable Object, V> implements StateMachine<C, R> {
    /**
     * The outcome of applying a command: the next state and the command's result.
     *
     * @param value the new state
     * @param result the result for the caller that proposed the command
     * @param <V> the type of the state
     * @param <R> the type of the result
     */
    public record Next<V, R extends @Nullable Object>(V value, R result) {
        /**
         * Creates an outcome.
         *
         * @throws NullPointerException if the new state is null
         */
        public Next {
            Objects.requireNonNull(value, "value: the new state must not be null");
        }
    }

    private final Codec<V> codec;
    private final BiFunction<? super V, ? super C, Next<V, R>> function;
    private V value;

    /**
     * Creates a state machine from an initial state, a codec and a transition function.
     *
     * @param initial the state before the first command, which must be the same on all members and in all versions
     * @param codec serializes the state for snapshots
     * @param function computes the next state and the result from the current state and a command. It must be
     *     deterministic, and must not modify the current state, which another thread may be writing to a snapshot
     */
    public ValueStateMachine(V initial, Codec<V> codec, BiFunction<? super V, ? super C, Next<V, R>> function) {
        this.value = Objects.requireNonNull(initial, "initial");
        this.codec = Objects.requireNonNull(codec, "codec");
        this.function = Objects.requireNonNull(function, "function");
    }

    /**
     * Returns the current state. Call this method inside a read or query. The state is immutable, so the read or query
     * may return it without copying it.
     */
    public final V value() {
        return value;
    }

    final Codec<V> codec() {
        return codec;
    }

    @Override
    public final R apply(C command) {
        Next<V, R> next = function.apply(value, command);
        value = next.value();
        return next.result();
    }

    @Override
    public final PinnedState snapshot() {
        V pinned = value;
        return out -> out.write(codec.encode(pinned));
    }

    @Override
    public final void restore(InputStream in) throws IOException {
        value = codec.decode(in.readAllBytes());
    }
}
