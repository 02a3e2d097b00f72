package dev.coracle.testkit.history;

import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The specification against which a history is checked: a deterministic object that runs one operation at a time.
 * {@link Register}, {@link KeyValueMap}, {@link AppendOnlyList} and {@link Counter} are ready-made models. To check
 * your own state machine, write a model that restates its commands and queries as simply as possible.
 *
 * <p>States and inputs must be immutable, and implement {@code equals} and {@code hashCode} by value. Outputs are
 * compared by {@code equals}, so wrap an array in a type that compares its contents.
 *
 * @param <S> the type of the states
 * @param <I> the type of the operations' inputs
 * @param <O> the type of the operations' outputs
 */
public interface Model<S extends @Nullable Object, I, O extends @Nullable Object> {
    /**
     * The result of applying an operation to the model: the new state, and the operation's output. For a read, the new
     * state equals the old state.
     */
    record Next<S extends @Nullable Object, O extends @Nullable Object>(S state, O output) {}

    /** Returns the state of the model before any operation has run. */
    S initial();

    /**
     * Applies the operation {@code input} to {@code state}, and returns the new state and the operation's output. The
     * linearizability checker tries many orders of a history's operations. It therefore calls this method very often,
     * and may pass any state that some order of those operations produces.
     */
    Next<S, O> next(S state, I input);

    /**
     * Returns the partition of the state on which the operation {@code input} works, such as one key of a map. The
     * linearizability checker checks each partition separately, starting from {@link #initial}. That makes long
     * histories cheap to check. Partitions must be independent: an operation on one partition must neither see nor
     * change another partition.
     */
    default Object partition(I input) {
        return "";
    }

    /**
     * Tells whether the operation {@code input} is certain to have left the state unchanged, given that it returned
     * {@code output}. Examples are a read, a compare-and-set that did not match, and a refused update. Returning false
     * is always correct, but makes the linearizability check slower.
     *
     * @param output the output that the client received
     */
    default boolean isRead(I input, O output) {
        return false;
    }

    /**
     * Returns a predicate that rejects impossible states, so that the linearizability check can skip them. A state is
     * impossible if it occurs in no execution that produces all of {@code outputs}. Accepting every state, as the
     * default does, is always correct.
     *
     * @param outputs the outputs of all completed operations in the partition that is being checked
     */
    default Predicate<S> viable(List<O> outputs) {
        return state -> true;
    }

    /**
     * Returns the only state in which the operation {@code input} can return {@code output}, as a set of one element.
     * For example, a read of a register returns 5 only in the state 5. Return an empty set if there is no single such
     * state, or if you are unsure. This hint speeds up the linearizability check.
     */
    default Set<S> onlyIn(I input, O output) {
        return Set.of();
    }

    /**
     * Tells whether the operation {@code input} can result in {@code state} when it is applied to a different state.
     * For example, a write of 5 can result only in the state 5. This hint speeds up the linearizability check, and
     * returning true is always correct. {@code state} is always one that {@link #onlyIn} has returned.
     */
    default boolean mayMake(I input, S state) {
        return true;
    }

    /** Returns the text that shows a completed operation in reports. */
    default String describe(I input, O output) {
        return input + " -> " + output;
    }
}
