package dev.coracle.testkit.history;

import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The specification against which a history is checked: a deterministic object that runs one operation at a time.
 * {@link Register}, {@link KeyValueMap}, {@link AppendOnlyList} and {@link Counter} are ready-made models. A model of
 * your own state machine restates, as simply as possible, what its commands and queries do.
 *
 * <p>States and inputs must be immutable, and implement {@code equals} and {@code hashCode} by value. Outputs are
 * compared by {@code equals}, so an array must be wrapped.
 *
 * @param <S> the type of the states
 * @param <I> the type of the operations' inputs
 * @param <O> the type of the operations' outputs
 */
public interface Model<S extends @Nullable Object, I, O extends @Nullable Object> {
    /**
     * The result of an operation: the state after it, and its output. A read returns a state equal to the one before.
     */
    record Next<S extends @Nullable Object, O extends @Nullable Object>(S state, O output) {}

    /** The state before the first operation. */
    S initial();

    /**
     * Applies one operation to a state. The checker calls this very often, with any state that the inputs can lead to.
     */
    Next<S, O> next(S state, I input);

    /**
     * Returns the partition that an input concerns, such as its key. Partitions must be independent: an operation on
     * one neither sees nor changes another. Each partition is checked alone, starting from {@link #initial}, which
     * makes long histories cheap to check.
     */
    default Object partition(I input) {
        return "";
    }

    /**
     * Tells whether an operation with this output never changes the state. Examples are reads, a compare-and-set that
     * did not match, and a refused update. Returning false is always correct, but makes the check slower.
     *
     * @param output the output that the client received
     */
    default boolean isRead(I input, O output) {
        return false;
    }

    /**
     * Returns a predicate that lets the linearizability search skip dead ends. The predicate may reject a state only if
     * that state cannot occur in any execution that produces all the {@code outputs}. By default it accepts every
     * state.
     *
     * @param outputs the outputs of all completed operations of the partition
     */
    default Predicate<S> viable(List<O> outputs) {
        return state -> true;
    }

    /**
     * If an operation can give this output in only one state, returns a set with that state; otherwise, or if unsure,
     * an empty set. For example, a read of a register returns 5 only in the state 5. This hint speeds up the
     * linearizability search.
     */
    default Set<S> onlyIn(I input, O output) {
        return Set.of();
    }

    /**
     * Tells whether the operation {@code input} can lead from a different state to {@code state}. Returning true is
     * always correct. The checker asks only about states that {@link #onlyIn} has returned.
     */
    default boolean mayMake(I input, S state) {
        return true;
    }

    /** Returns the text that shows a completed operation in reports. */
    default String describe(I input, O output) {
        return input + " -> " + output;
    }
}
