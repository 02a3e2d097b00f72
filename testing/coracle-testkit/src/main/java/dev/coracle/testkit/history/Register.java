package dev.coracle.testkit.history;

import java.util.Collections;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The model of a register, for the linearizability checker. A register holds a single value, which is null at first.
 * The output of a read is that value, and the output of a write is null. The output of a compare-and-set is true if the
 * value was replaced, and false otherwise.
 *
 * @param <V> the type of the register's value
 */
@SuppressWarnings("NullAway") // Suppresses a false warning: the null checker ignores the nullable type arguments.
public final class Register<V> implements Model<@Nullable V, Register.Input<V>, @Nullable Object> {
    /** An operation on a register. */
    public sealed interface Input<V> {}

    private record Read<V>() implements Input<V> {
        @Override
        public String toString() {
            return "read";
        }
    }

    private record Write<V>(@Nullable V value) implements Input<V> {
        @Override
        public String toString() {
            return "write " + value;
        }
    }

    private record CompareAndSet<V>(
            @Nullable V expected, @Nullable V value) implements Input<V> {
        @Override
        public String toString() {
            return "cas " + expected + " to " + value;
        }
    }

    /** Returns the operation that reads the register's value. */
    public static <V> Input<V> read() {
        return new Read<>();
    }

    /** Returns the operation that sets the register to {@code value}. */
    public static <V> Input<V> write(@Nullable V value) {
        return new Write<>(value);
    }

    /** Returns the operation that sets the register to {@code value} if the register holds {@code expected}. */
    public static <V> Input<V> compareAndSet(@Nullable V expected, @Nullable V value) {
        return new CompareAndSet<>(expected, value);
    }

    @Override
    public @Nullable V initial() {
        return null;
    }

    @Override
    public Next<@Nullable V, @Nullable Object> next(@Nullable V state, Input<V> input) {
        if (input instanceof Write<V> write) {
            return new Next<>(write.value, null);
        }
        if (input instanceof CompareAndSet<V> cas) {
            boolean matches = Objects.equals(state, cas.expected);
            return new Next<>(matches ? cas.value : state, matches);
        }
        return new Next<>(state, state);
    }

    @Override
    public boolean isRead(Input<V> input, @Nullable Object output) {
        return input instanceof Read || (input instanceof CompareAndSet && Boolean.FALSE.equals(output));
    }

    @Override
    @SuppressWarnings({"unchecked", "NullAway"}) // The cast is safe: a read's output is a V.
    public Set<@Nullable V> onlyIn(Input<V> input, @Nullable Object output) {
        if (input instanceof CompareAndSet<V> cas) {
            return Boolean.TRUE.equals(output) ? Collections.singleton(cas.expected) : Set.of();
        }
        return input instanceof Read ? Collections.singleton((V) output) : Set.of();
    }

    @Override
    public boolean mayMake(Input<V> input, @Nullable V state) {
        if (input instanceof CompareAndSet<V> cas) {
            return Objects.equals(state, cas.value);
        }
        return input instanceof Write<V> write && Objects.equals(state, write.value);
    }

    @Override
    public String describe(Input<V> input, @Nullable Object output) {
        return input + " -> " + (input instanceof Write ? "ok" : output);
    }
}
