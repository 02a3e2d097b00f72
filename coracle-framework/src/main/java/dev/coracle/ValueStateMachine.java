package dev.coracle;

import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A state machine whose state is one immutable value, and which therefore needs no snapshot code.
 *
 * <pre>{@code
 * ValueStateMachine<Long, Long, Long> counter =
 *         new ValueStateMachine<>(0L, Codec.int64(), (sum, number) -> new Next<>(sum + number, sum + number));
 * }</pre>
 *
 * <p>A subclass gives the machine a name, and may implement {@link QueryableStateMachine}. A
 * snapshot is the encoded value, built in memory. Implement {@link StateMachine} for a state that is too large for that.
 *
 * @param <C> the commands
 * @param <R> the results
 * @param <V> the state
 */
public class ValueStateMachine<C, R extends @Nullable Object, V> implements StateMachine<C, R> {
    /**
     * The outcome of a command.
     *
     * @param value the new state
     * @param result what the proposer gets
     * @param <V> the state
     * @param <R> the results
     */
    public record Next<V, R extends @Nullable Object>(V value, R result) {
        /** Rejects a null state. */
        public Next {
            Objects.requireNonNull(value, "value: the new state must not be null");
        }
    }

    private final Codec<V> codec;
    private final BiFunction<? super V, ? super C, Next<V, R>> function;
    private V value;

    /**
     * Creates a machine.
     *
     * @param initial the state before the first command; the same on all members and in all versions
     * @param codec encodes the state in snapshots
     * @param function applies a command by the rules of {@link StateMachine}. It must not modify the state that it gets,
     *     which another thread may be writing to a snapshot
     */
    public ValueStateMachine(V initial, Codec<V> codec, BiFunction<? super V, ? super C, Next<V, R>> function) {
        this.value = Objects.requireNonNull(initial, "initial");
        this.codec = Objects.requireNonNull(codec, "codec");
        this.function = Objects.requireNonNull(function, "function");
    }

    /** The current state. Call it in a query, which may return it without a copy. */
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
