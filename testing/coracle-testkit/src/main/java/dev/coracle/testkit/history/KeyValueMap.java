package dev.coracle.testkit.history;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The model of a map, for the linearizability checker. Each key is checked separately, as a {@link Register} whose
 * value is null while the key is absent. The output of a get is the key's value. The output of a put or a delete is
 * null. The output of a compare-and-set is true if the value was replaced, and false otherwise.
 *
 * @param <K> the type of the keys, which must implement {@code equals} and {@code hashCode} by value
 * @param <V> the type of the values
 */
// Suppresses a false warning: the null checker does not track null through type arguments.
@SuppressWarnings("NullAway")
public final class KeyValueMap<K, V> implements Model<@Nullable V, KeyValueMap.Input<K, V>, @Nullable Object> {
    private final Register<V> register = new Register<>();

    /** An operation on one key. */
    public record Input<K, V>(K key, Register.Input<V> operation) {
        @Override
        public String toString() {
            return key + ": " + operation;
        }
    }

    /** Returns the operation that reads a key's value. Its output is null if the key is absent. */
    public static <K, V> Input<K, V> get(K key) {
        return new Input<>(key, Register.read());
    }

    /** Returns the operation that sets a key's value. */
    public static <K, V> Input<K, V> put(K key, V value) {
        return new Input<>(key, Register.write(value));
    }

    /** Returns the operation that removes a key, if the key is present. */
    public static <K, V> Input<K, V> delete(K key) {
        return new Input<>(key, Register.write(null));
    }

    /**
     * Returns the operation that sets a key to {@code value} if the key's current value equals {@code expected}. In
     * both of these arguments, null means that the key is absent.
     */
    public static <K, V> Input<K, V> compareAndSet(K key, @Nullable V expected, @Nullable V value) {
        return new Input<>(key, Register.compareAndSet(expected, value));
    }

    @Override
    public @Nullable V initial() {
        return register.initial();
    }

    @Override
    public Next<@Nullable V, @Nullable Object> next(@Nullable V state, Input<K, V> input) {
        return register.next(state, input.operation);
    }

    @Override
    public Object partition(Input<K, V> input) {
        return input.key;
    }

    @Override
    public boolean isRead(Input<K, V> input, @Nullable Object output) {
        return register.isRead(input.operation, output);
    }

    @Override
    public Set<@Nullable V> onlyIn(Input<K, V> input, @Nullable Object output) {
        return register.onlyIn(input.operation, output);
    }

    @Override
    public boolean mayMake(Input<K, V> input, @Nullable V state) {
        return register.mayMake(input.operation, state);
    }

    @Override
    public String describe(Input<K, V> input, @Nullable Object output) {
        return input.key + ": " + register.describe(input.operation, output);
    }
}
