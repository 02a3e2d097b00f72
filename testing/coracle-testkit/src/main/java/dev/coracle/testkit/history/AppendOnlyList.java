package dev.coracle.testkit.history;

import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The model of a list that starts empty and only grows. The output of an append is null, and the output of a read is
 * the whole list. A list reveals more bugs than a register: no value is overwritten, so a lost or duplicated append
 * stays visible.
 *
 * @param <V> the type of the elements
 */
@SuppressWarnings("NullAway") // Suppresses a false warning: the null checker ignores the nullable type argument.
public final class AppendOnlyList<V> implements Model<List<V>, AppendOnlyList.Input<V>, @Nullable List<V>> {
    /** An operation on a list. */
    public sealed interface Input<V> {}

    private record Append<V>(V element) implements Input<V> {
        @Override
        public String toString() {
            return "append " + element;
        }
    }

    private record Read<V>() implements Input<V> {
        @Override
        public String toString() {
            return "read";
        }
    }

    /** Returns the operation that appends an element. */
    public static <V> Input<V> append(V element) {
        return new Append<>(element);
    }

    /** Returns the operation that reads the whole list. */
    public static <V> Input<V> read() {
        return new Read<>();
    }

    @Override
    public List<V> initial() {
        return PersistentList.empty();
    }

    @Override
    public Next<List<V>, @Nullable List<V>> next(List<V> state, Input<V> input) {
        if (input instanceof Append<V> append) {
            return new Next<>(((PersistentList<V>) state).with(append.element), null);
        }
        return new Next<>(state, state);
    }

    @Override
    public boolean isRead(Input<V> input, @Nullable List<V> output) {
        return input instanceof Read;
    }

    /**
     * Returns a predicate that speeds up the linearizability check by rejecting impossible states. Elements are only
     * ever appended. So a state is possible only if it is a prefix or an extension of the longest list that any read in
     * {@code outputs} returned.
     */
    @Override
    public Predicate<List<V>> viable(List<@Nullable List<V>> outputs) {
        List<V> longest = List.of();
        for (List<V> output : outputs) {
            if (output != null && output.size() > longest.size()) {
                longest = output;
            }
        }
        PersistentList.Prefix<V> order = new PersistentList.Prefix<>(longest);
        return state -> order.fits((PersistentList<V>) state);
    }

    @Override
    public String describe(Input<V> input, @Nullable List<V> output) {
        return input + " -> " + (input instanceof Append ? "ok" : output);
    }
}
