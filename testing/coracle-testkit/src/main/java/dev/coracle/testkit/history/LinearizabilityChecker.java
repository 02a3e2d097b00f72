package dev.coracle.testkit.history;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks a history for linearizability: it searches for one order of the operations in which a {@link Model} gives all
 * the outputs that the clients saw.
 *
 * <p>An operation that is {@link Outcome#OK} takes effect at one moment between its call and its end. An operation that
 * is {@link Outcome#UNKNOWN} takes effect at any moment after its call, or never. An operation that has
 * {@link Outcome#FAILED} takes no effect. All attempts of one operation ({@link History#retry}) share a single position
 * in the order. These rules apply to writes, and to reads through ReadIndex or a lease.
 *
 * <p><b>Stale reads</b> ({@link History#invokeStale}) have a weaker guarantee: they see the state after some prefix of
 * the same order. A stale read may be arbitrarily old. It must not show an operation that was called after the read
 * returned, an operation that failed, or a state that the order does not contain. If a read of a replica is called
 * after another read of that replica has returned, it must not see an older state; this is checked only within each
 * partition. Reads of different replicas are not ordered, nor are a client's stale reads and its other operations: a
 * client may miss its own write in a stale read.
 *
 * <p>Partitions are checked one by one. The search takes the operations in the order of their ends, and remembers what
 * it has tried. It is fast while few operations overlap, but exponential in the worst case. It therefore has a limit,
 * at which the verdict is {@link Verdict#GAVE_UP}.
 */
public final class LinearizabilityChecker {
    /**
     * The default limit on the search for a linearization: how many search states the checker may visit for one
     * partition of a history (see {@code Model.partition}). A search that reaches this limit uses a few hundred
     * megabytes of memory.
     */
    public static final int CONFIGURATIONS = 1_000_000;

    private LinearizabilityChecker() {}

    /**
     * Checks whether a history is linearizable with respect to a model. Each partition of the history (see
     * {@code Model.partition}) is checked separately. The checker gives up on a partition after visiting
     * {@link #CONFIGURATIONS} search states.
     */
    public static <S extends @Nullable Object, I, O extends @Nullable Object> CheckResult<I, O> check(
            Model<S, I, O> model, History<I, O> history) {
        return check(model, history, CONFIGURATIONS);
    }

    /**
     * Checks whether a history is linearizable with respect to a model. Each partition of the history (see
     * {@code Model.partition}) is checked separately. The checker gives up on a partition after visiting
     * {@code maxConfigurations} search states. One non-linearizable partition makes the whole history non-linearizable,
     * even if the checker gave up on other partitions.
     */
    public static <S extends @Nullable Object, I, O extends @Nullable Object> CheckResult<I, O> check(
            Model<S, I, O> model, History<I, O> history, int maxConfigurations) {
        Map<Object, List<Operation<I, O>>> orders = new LinkedHashMap<>();
        List<String> givenUp = new ArrayList<>();
        long configurations = 0;
        for (Map.Entry<Object, List<Operation<I, O>>> part :
                partitions(model, history).entrySet()) {
            List<OperationWithRetries<I, O>> effects = OperationWithRetries.of(part.getValue());
            LinearizationSearch<S, I, O> search = new LinearizationSearch<>(
                    model,
                    effects.stream().filter(OperationWithRetries::isRequired).toList(),
                    effects.stream().filter(effect -> !effect.isRequired()).toList(),
                    Collections.singleton(model.initial()),
                    maxConfigurations);
            LinearizationSearch.Ending ending = search.run();
            configurations += search.configurations();
            switch (ending) {
                case ORDERED ->
                    orders.put(
                            part.getKey(),
                            search.order().stream()
                                    .map(OperationWithRetries::representative)
                                    .toList());
                case LIMITED ->
                    givenUp.add(part.getKey() + " (" + part.getValue().size() + " operations)");
                case IMPOSSIBLE -> {
                    WrongPart<I, O> wrong =
                            new FailingHistoryShrinker<>(model, search).wrongPart(part.getKey(), part.getValue());
                    return new CheckResult<>(Verdict.NOT_LINEARIZABLE, orders, wrong, configurations, wrong.toString());
                }
            }
        }
        if (!givenUp.isEmpty()) {
            return new CheckResult<>(
                    Verdict.GAVE_UP,
                    orders,
                    null,
                    configurations,
                    "gave up after " + maxConfigurations + " configurations of each of: " + String.join(", ", givenUp));
        }
        return new CheckResult<>(
                Verdict.LINEARIZABLE,
                orders,
                null,
                configurations,
                "linearizable: " + history.operations().size() + " operations");
    }

    private static <S extends @Nullable Object, I, O extends @Nullable Object>
            Map<Object, List<Operation<I, O>>> partitions(Model<S, I, O> model, History<I, O> history) {
        Map<Object, List<Operation<I, O>>> partitions = new LinkedHashMap<>();
        for (Operation<I, O> operation : history.operations()) {
            partitions
                    .computeIfAbsent(model.partition(operation.input()), key -> new ArrayList<>())
                    .add(operation);
        }
        return partitions;
    }
}
