package dev.coracle.testkit.history;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reduces a non-linearizable history to a small part that is still not linearizable, so that a person can understand
 * the failure (see {@link WrongPart}). The main technique is to make an operation <em>optional</em>: it may then take
 * effect at any time after its call, or never. There are three steps. The result of a step is kept only if a search
 * proves it non-linearizable.
 *
 * <ol>
 *   <li>Drop everything after some point in time. Operations that are in progress at that point become optional.
 *   <li>Drop everything before some point in time. The rest may start from any state that the model can have at that
 *       point. Operations that are in progress at that point become optional, because the state may already include
 *       their effects. A stale read is left out if an earlier state could explain its output.
 *   <li>Make operations optional, first many at a time and then one at a time. Unlike deleting a write, this cannot
 *       make a linearizable history look non-linearizable, because every valid order stays valid.
 * </ol>
 */
final class FailingHistoryShrinker<S extends @Nullable Object, I, O extends @Nullable Object> {
    private static final int CONFIGURATIONS_PER_TRIAL = 20_000;
    private static final long STEPS = 20_000_000;
    private static final int STATES_SHOWN = 3;

    private final Model<S, I, O> model;
    private final LinearizationSearch<S, I, O> whole;
    /**
     * How many search states the shrinker may visit to test whether one reduced history is still non-linearizable. The
     * limit grows with the cost of checking the whole history, because shrinking should not take much longer than that
     * check did.
     */
    private final int configurationsPerTrial;

    private final long maxSteps;
    private long stepsLeft;

    /**
     * The best result so far: the finished search for the smallest part of the history that has been proved
     * non-linearizable. The search object also holds the operations of that part.
     */
    private LinearizationSearch<S, I, O> proof;
    /**
     * The time at which the beginning of the history was cut off, or {@code Long.MIN_VALUE} if it was not cut.
     * Operations that ended by this time count as already applied when the reduced history begins.
     */
    private long since = Long.MIN_VALUE;

    /** Creates a shrinker. {@code whole} is a finished search that has proved the whole history non-linearizable. */
    FailingHistoryShrinker(Model<S, I, O> model, LinearizationSearch<S, I, O> whole) {
        this.model = model;
        this.whole = whole;
        this.configurationsPerTrial = CONFIGURATIONS_PER_TRIAL + 2 * whole.configurations();
        this.maxSteps = STEPS + 20 * whole.steps();
        this.stepsLeft = maxSteps;
        this.proof = whole;
    }

    WrongPart<I, O> wrongPart(Object key, List<Operation<I, O>> partition) {
        endEarlier();
        beginLater();
        makeOptional();
        return describe(key, partition);
    }

    private void endEarlier() {
        int last = whole.required.size() - 1;
        LinearizationSearchState<S> furthest = whole.furthest();
        // Find the shortest prefix of the history that is not linearizable. First try the prefix that ends with the
        // operation that the original check failed to linearize, because that is usually the answer. If that prefix is
        // not proved non-linearizable, binary-search the longer prefixes.
        int low = furthest == null ? 0 : furthest.rank;
        for (int end = low; low < last; end = (low + last) / 2) {
            LinearizationSearch<S, I, O> prefix = until(end, configurationsPerTrial);
            if (prefix.run() == LinearizationSearch.Ending.IMPOSSIBLE) {
                proof = prefix;
                last = end;
            } else {
                low = end + 1;
            }
        }
    }

    /**
     * Creates a search for a linearization of a prefix of the history. The prefix ends at the time when the operation
     * {@code whole.required.get(end)} returns. Operations that are still in progress at that time become optional: they
     * may take effect or not.
     */
    private LinearizationSearch<S, I, O> until(int end, int configurations) {
        List<OperationWithRetries<I, O>> options = Stream.concat(
                        whole.options.stream(), whole.required.stream().skip(end + 1L))
                .filter(effect -> effect.call <= whole.required.get(end).end)
                .toList();
        return new LinearizationSearch<>(
                model, whole.required.subList(0, end + 1), options, whole.starts, configurations);
    }

    /**
     * Shrinks the history by dropping as many operations as possible from its beginning. The remaining operations must
     * be non-linearizable from every model state that the dropped operations could have produced.
     */
    private void beginLater() {
        LinearizationSearch<S, I, O> all = proof;
        LinearizationSearchState<S> furthest = all.furthest();
        int reached = furthest == null ? 0 : furthest.rank;
        boolean isFound = false;
        for (int distance = 1; distance <= reached && !isFound; distance *= 2) {
            int before = reached - distance;
            isFound = tryToBegin(all, before, all.statesUntil(before), all.statesAt(before));
        }
        int right = all.required.size() - 1;
        int wrong = -1;
        for (int distance = 1; wrong < 0 && right > 0 && stepsLeft > maxSteps / 2; distance *= 2) {
            int before = Math.max(0, all.required.size() - 1 - distance);
            if (tryFromAllStates(all, before)) {
                wrong = before;
            } else {
                right = before;
            }
        }
        while (right - wrong > 1 && wrong >= 0) {
            int middle = (wrong + right) / 2;
            if (tryFromAllStates(all, middle)) {
                wrong = middle;
            } else {
                right = middle;
            }
        }
    }

    private boolean tryFromAllStates(LinearizationSearch<S, I, O> all, int before) {
        LinearizationSearch<S, I, O> past = until(before, CONFIGURATIONS_PER_TRIAL);
        LinearizationSearch.Ending ending = past.runExhaustively();
        stepsLeft -= past.steps();
        if (ending == LinearizationSearch.Ending.LIMITED) {
            return false;
        }
        Set<S> states = past.statesUntil(before);
        return tryToBegin(all, before, states, states);
    }

    /**
     * Tries to drop the start of the history, through the operation {@code all.required.get(before)}. If the rest is
     * proved non-linearizable, it becomes the smallest failing history so far, and this method returns true.
     *
     * @param until all model states that were possible during the dropped operations. A later stale read may have seen
     *     any of them
     * @param starts all model states that are possible after the dropped operations
     */
    private boolean tryToBegin(LinearizationSearch<S, I, O> all, int before, Set<S> until, Set<S> starts) {
        long time = all.required.get(before).end;
        List<OperationWithRetries<I, O>> required = new ArrayList<>();
        List<OperationWithRetries<I, O>> options = new ArrayList<>(all.options);
        for (OperationWithRetries<I, O> effect : all.required.subList(before + 1, all.required.size())) {
            boolean isEarlier = effect.isStale() ? isAnsweredByAny(until, effect) : effect.call <= time;
            (isEarlier ? options : required).add(effect);
        }
        if (isWrong(required, options, starts)) {
            since = time;
            return true;
        }
        return false;
    }

    private boolean isAnsweredByAny(Set<S> states, OperationWithRetries<I, O> read) {
        for (S state : states) {
            stepsLeft--;
            if (read.wasAnswered(model.next(state, read.input).output())) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns true if a search proves a reduced history non-linearizable. On success, the reduced history becomes the
     * shrinker's best result so far.
     *
     * @param required the operations that must take effect
     * @param options the operations that may or may not take effect
     * @param starts the model states in which the reduced history may begin
     */
    private boolean isWrong(
            List<OperationWithRetries<I, O>> required, List<OperationWithRetries<I, O>> options, Collection<S> starts) {
        if (required.isEmpty() || stepsLeft < 0) {
            return false;
        }
        LinearizationSearch<S, I, O> trial = trial(required, options, starts);
        LinearizationSearch.Ending ending = trial.run();
        stepsLeft -= trial.steps();
        if (ending == LinearizationSearch.Ending.IMPOSSIBLE) {
            proof = trial;
        }
        return ending == LinearizationSearch.Ending.IMPOSSIBLE;
    }

    private LinearizationSearch<S, I, O> trial(
            List<OperationWithRetries<I, O>> required, List<OperationWithRetries<I, O>> options, Collection<S> starts) {
        return new LinearizationSearch<>(model, required, options, starts, configurationsPerTrial);
    }

    private void makeOptional() {
        int size = Math.max(1, proof.required.size() / 2);
        boolean smaller = true;
        while (size > 1 || smaller) {
            smaller = false;
            for (int from = 0; from < proof.required.size(); ) {
                List<OperationWithRetries<I, O>> all = proof.required;
                int to = Math.min(all.size(), from + size);
                List<OperationWithRetries<I, O>> required = new ArrayList<>(all.subList(0, from));
                required.addAll(all.subList(to, all.size()));
                List<OperationWithRetries<I, O>> options = new ArrayList<>(proof.options);
                options.addAll(all.subList(from, to));
                if (isWrong(required, options, proof.starts)) {
                    smaller = true;
                } else {
                    from = to;
                }
            }
            size = Math.max(1, size / 2);
        }
    }

    private WrongPart<I, O> describe(Object key, List<Operation<I, O>> partition) {
        List<Operation<I, O>> shown = proof.required.stream()
                .flatMap(effect -> effect.attempts.stream())
                .sorted(Comparator.<Operation<I, O>>comparingLong(Operation::call)
                        .thenComparingInt(Operation::id))
                .toList();
        List<String> explanation = new ArrayList<>();
        explanation.add(before() + " No ordering is linearizable, whether or not other operations took effect.");
        explanation.addAll(furthest());
        for (OperationWithRetries<I, O> effect : OperationWithRetries.of(partition)) {
            if (!effect.possible && !effect.isStale() && wouldExplain(effect)) {
                Operation<I, O> failed = effect.representative();
                explanation.add("It would be right if " + failed.client() + "'s " + failed.input() + " at "
                        + failed.call() + ", which certainly failed, had been done.");
            }
        }
        return new WrongPart<>(
                key, shown, partition, since, explanation, operation -> OperationFormatter.of(model, operation));
    }

    private String before() {
        if (since == Long.MIN_VALUE) {
            return "The initial state is " + OperationFormatter.shortened(model.initial()) + ".";
        }
        String what = "Before " + (proof.required.size() == 1 ? "it" : "them") + " the state was ";
        return what
                + (proof.starts.size() > STATES_SHOWN
                        ? "one of " + proof.starts.size()
                        : proof.starts.stream()
                                .map(OperationFormatter::shortened)
                                .collect(Collectors.joining(" or ")))
                + ".";
    }

    /**
     * Returns a sentence for the failure report. The sentence lists the longest valid order of operations that was
     * found, and says why the next operation cannot follow. Returns an empty list if no order could even begin, because
     * {@code Model.viable} rejects every state in which the reduced history may start.
     */
    private List<String> furthest() {
        // Search again without the model's pruning hints. With them, the search may abandon an order of operations
        // early, and the report could then not name the operation whose output is wrong.
        LinearizationSearch<S, I, O> shown = new LinearizationSearch<>(
                withoutHints(), proof.required, proof.options, proof.starts, configurationsPerTrial);
        if (shown.run() == LinearizationSearch.Ending.LIMITED) {
            shown = proof;
        }
        LinearizationSearchState<S> furthest = shown.furthest();
        if (furthest == null) {
            return List.of();
        }
        OperationWithRetries<I, O> stuck = proof.required.get(furthest.rank);
        O answer = model.next(furthest.state, stuck.input).output();
        Operation<I, O> otherwise = stuck.answeredOtherwise(answer);
        String order = shown.order().stream()
                .map(effect -> OperationFormatter.of(model, effect.representative()) + ", ")
                .collect(Collectors.joining());
        LinearizationSearchState<S> start = furthest;
        while (start.parent != null) {
            start = start.parent;
        }
        return List.of("The furthest that any gets: from " + OperationFormatter.shortened(start.state) + ", " + order
                + "then not "
                + OperationFormatter.of(model, otherwise == null ? stuck.representative() : otherwise) + ", since "
                + (otherwise == null
                        ? "later answers do not allow it there."
                        : "the answer there is " + OperationFormatter.shortened(answer) + "."));
    }

    private Model<S, I, O> withoutHints() {
        return new Model<>() {
            @Override
            public S initial() {
                return model.initial();
            }

            @Override
            public Next<S, O> next(S state, I input) {
                return model.next(state, input);
            }

            @Override
            public boolean isRead(I input, O output) {
                return model.isRead(input, output);
            }

            @Override
            public Predicate<S> viable(List<O> outputs) {
                return model.viable(outputs);
            }
        };
    }

    private boolean wouldExplain(OperationWithRetries<I, O> failed) {
        if (stepsLeft < 0) {
            return false;
        }
        List<OperationWithRetries<I, O>> options = new ArrayList<>(proof.options);
        options.add(failed.asIfPossible());
        LinearizationSearch<S, I, O> trial = trial(proof.required, options, proof.starts);
        LinearizationSearch.Ending ending = trial.run();
        stepsLeft -= trial.steps();
        return ending == LinearizationSearch.Ending.ORDERED;
    }
}
