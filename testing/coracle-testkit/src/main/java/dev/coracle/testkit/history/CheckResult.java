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

    /** Returns whether the history as a whole is linearizable, or whether the checker gave up. */
    public Verdict verdict() {
        return verdict;
    }

    /**
     * Returns a linearization (a valid sequential order of operations) for each partition of the history; see
     * {@link Model#partition}. A partition is left out if no linearization was found for it.
     *
     * <p>A stale read is placed at a point where the state matched the read's result. That point may be long before the
     * read was called. An operation with an unknown outcome is listed only if the linearization needs it. A retried
     * operation is listed once.
     */
    public Map<Object, List<Operation<I, O>>> orders() {
        return orders;
    }

    /**
     * Returns a small subset of the history's operations that proves that the history is not linearizable. The result
     * is empty unless the check found such a violation.
     */
    public Optional<WrongPart<I, O>> wrongPart() {
        return Optional.ofNullable(wrongPart);
    }

    /** Returns the cost of the check: how many search states the checker examined while looking for a linearization. */
    public long configurations() {
        return configurations;
    }

    @Override
    public String toString() {
        return text;
    }
}
