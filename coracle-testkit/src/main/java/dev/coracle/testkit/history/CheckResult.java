package dev.coracle.testkit.history;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The result of a check by {@link LinearizabilityChecker}. Its {@code toString} gives a full explanation.
 *
 * @param <I> the type of the operations' inputs
 * @param <O> the type of the operations' outputs
 */
public final class CheckResult<I, O extends @Nullable Object> {
    private final Verdict verdict;
    private final Map<Object, List<Operation<I, O>>> orders;
    private final @Nullable WrongPart<I, O> wrongPart;
    private final long configurations;
    private final String text;

    CheckResult(
            Verdict verdict,
            Map<Object, List<Operation<I, O>>> orders,
            @Nullable WrongPart<I, O> wrongPart,
            long configurations,
            String text) {
        this.verdict = verdict;
        this.orders = orders;
        this.wrongPart = wrongPart;
        this.configurations = configurations;
        this.text = text;
    }

    /** The verdict on the whole history. */
    public Verdict verdict() {
        return verdict;
    }

    /**
     * Returns a linearization for each partition (see {@link Model#partition}) for which one was found. A stale read is
     * listed where the state was the one that it read, which may be long before its call. An operation with an unknown
     * outcome is listed only if the linearization needs it. A retried operation is listed once.
     */
    public Map<Object, List<Operation<I, O>>> orders() {
        return orders;
    }

    /** If the history is not linearizable, returns a small subset of its operations that is enough to show this. */
    public Optional<WrongPart<I, O>> wrongPart() {
        return Optional.ofNullable(wrongPart);
    }

    /** Returns how many intermediate states of the search were examined, which measures the cost of the check. */
    public long configurations() {
        return configurations;
    }

    @Override
    public String toString() {
        return text;
    }
}
