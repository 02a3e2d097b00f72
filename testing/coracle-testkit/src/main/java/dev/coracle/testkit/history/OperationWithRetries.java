package dev.coracle.testkit.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A client operation with all its attempts: the first call and any retries. Together, the attempts occupy one position
 * in a linearization. That position lies after the first call, and before the first successful return.
 *
 * <p>If any attempt was answered, the {@code OperationWithRetries} is <em>required</em>: a linearization must include
 * it. Otherwise it is <em>optional</em>.
 */
final class OperationWithRetries<I, O extends @Nullable Object> {
    static final Comparator<OperationWithRetries<?, ?>> BY_CALL = Comparator.<OperationWithRetries<?, ?>>comparingLong(
                    e -> e.call)
            .thenComparingInt(e -> e.attempts.get(0).id());
    static final Comparator<OperationWithRetries<?, ?>> BY_END =
            Comparator.<OperationWithRetries<?, ?>>comparingLong(e -> e.end).thenComparing(BY_CALL);

    final List<Operation<I, O>> attempts;
    final I input;
    final long call;
    /**
     * The time at which the client first got an answer to this operation or to a retry, or {@link Long#MAX_VALUE} if it
     * got none.
     */
    final long end;
    /** Whether this operation may have taken effect. False if its first call and all retries certainly failed. */
    final boolean possible;
    /** The successful attempts at this operation, whether the first call or retries. */
    final List<Operation<I, O>> answered;

    private OperationWithRetries(List<Operation<I, O>> attempts, boolean possible) {
        this.attempts = attempts;
        this.input = attempts.get(0).input();
        this.answered = attempts.stream()
                .filter(attempt -> attempt.outcome() == Outcome.OK)
                .toList();
        this.possible = possible;
        // Find the earliest time at which the operation can have taken effect. Skip attempts that certainly failed,
        // because they had no effect.
        this.call = attempts.stream()
                .filter(attempt -> attempt.outcome() != Outcome.FAILED)
                .mapToLong(Operation::call)
                .min()
                .orElse(attempts.get(0).call());
        this.end = answered.stream().mapToLong(Operation::end).min().orElse(Long.MAX_VALUE);
    }

    /**
     * Groups each operation with its retries, and returns one {@code OperationWithRetries} per group. The groups keep
     * the order in which they first appear in {@code operations}.
     */
    static <I, O extends @Nullable Object> List<OperationWithRetries<I, O>> of(List<Operation<I, O>> operations) {
        Map<Integer, List<Operation<I, O>>> attempts = new LinkedHashMap<>();
        for (Operation<I, O> operation : operations) {
            attempts.computeIfAbsent(operation.firstAttempt(), first -> new ArrayList<>(1))
                    .add(operation);
        }
        List<OperationWithRetries<I, O>> effects = new ArrayList<>(attempts.size());
        for (List<Operation<I, O>> all : attempts.values()) {
            boolean possible = all.stream().anyMatch(attempt -> attempt.outcome() != Outcome.FAILED);
            effects.add(new OperationWithRetries<>(all, possible));
        }
        return effects;
    }

    /**
     * Returns a copy of this operation that is marked as possibly having taken effect. The checker uses the copy to
     * find out whether an operation took effect although its client was told that it failed.
     */
    OperationWithRetries<I, O> asIfPossible() {
        return new OperationWithRetries<>(attempts, true);
    }

    boolean isRequired() {
        return !answered.isEmpty();
    }

    @Nullable
    String replica() {
        return attempts.get(0).replica();
    }

    boolean isStale() {
        return replica() != null;
    }

    boolean wasAnswered(O output) {
        return answeredOtherwise(output) == null;
    }

    /**
     * Returns an attempt at this operation that was answered with something other than {@code output}, or null if there
     * is no such attempt.
     */
    @Nullable
    Operation<I, O> answeredOtherwise(O output) {
        for (Operation<I, O> attempt : answered) {
            if (!Objects.equals(output, attempt.output())) {
                return attempt;
            }
        }
        return null;
    }

    /**
     * Returns the attempt that stands for this operation in reports: the first attempt that was answered. If none was
     * answered, returns the very first attempt.
     */
    Operation<I, O> representative() {
        return isRequired() ? answered.get(0) : attempts.get(0);
    }
}
