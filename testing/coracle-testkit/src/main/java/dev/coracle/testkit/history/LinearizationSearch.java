package dev.coracle.testkit.history;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Searches for a linearization of a history: an order of its operations that explains their outputs. The order must
 * contain all answered operations (<em>required</em> {@link OperationWithRetries}s), and may contain unanswered (<em>optional</em>)
 * ones. Each operation must give the output that its client saw, and must come after all operations that had returned
 * when it was called. The algorithm is that of Wing and Gong (1993) with the memoization of Lowe (2017): each search
 * node, a {@link LinearizationSearchState}, is examined once.
 *
 * <p>Answered operations are indexed by end time. A node's <em>rank</em> is the index of the first one that the node
 * has not linearized yet. These rules keep the search short:
 *
 * <ul>
 *   <li>Each step aims to append the operation at the node's rank. Other operations are put before it only if it needs
 *       them. Every order can be built from such steps.
 *   <li>A read is appended immediately if it may come next and the current state explains its output. Any valid order
 *       that has the read later stays valid with the read moved here.
 *   <li>Unanswered operations are tried last. Among those with equal inputs, only the one called first is tried. A node
 *       is skipped if an earlier node has the same answered operations and state, and only a subset of its unanswered
 *       operations.
 *   <li>The node with the highest rank is expanded first. Among nodes of equal rank, the one found first is expanded.
 * </ul>
 *
 * <p>A stale read, which a replica may answer from an old state, may be linearized before the time of its call. It must
 * still come before its return, and after those reads of the same replica that had returned when it was called.
 */
final class LinearizationSearch<S extends @Nullable Object, I, O extends @Nullable Object> {
    /** The possible outcomes of a search for a linearization. */
    enum Ending {
        ORDERED,
        IMPOSSIBLE,
        /**
         * The search examined its maximum number of nodes without finding a linearization or proving that there is
         * none.
         */
        LIMITED
    }

    private static final int[] NONE = {};

    private static final int TARGET = 0;
    private static final int REQUIRED = 1;
    private static final int OPTIONAL = 2;

    final List<OperationWithRetries<I, O>> required;
    final List<OperationWithRetries<I, O>> options;
    final Collection<S> starts;

    private final Model<S, I, O> model;
    private final int maxConfigurations;
    private final Predicate<S> viable;
    /**
     * Maps each state of the model to the indexes of the operations whose recorded output is possible only in that
     * state. For example, a read that returned 5 needs the state 5. Used to detect dead ends in the search.
     */
    private final Map<S, int[]> needing = new HashMap<>();
    /**
     * Caches, for each state of the model, the operations that can produce that state. A value {@code i >= 0} stands
     * for {@code required.get(i)}, and a negative value for {@code options.get(~i)}.
     */
    private final Map<S, int[]> making = new HashMap<>();
    /**
     * Element i is the earliest call time among the operations in {@code required} from index i on, ignoring stale
     * reads. This lets a scan for the operations called before a given time stop early.
     */
    private final long[] lowestCall;
    /**
     * Caches the results of the method {@code mayComeNext}, which lists the operations that may be linearized next. The
     * index is the method's argument. An element is null until it has been computed.
     */
    private final int[] @Nullable [] mayComeNext;
    /** Whether each operation in {@code required} leaves the model's state unchanged. */
    private final boolean[] isRead;
    /**
     * The stale reads of the history, grouped by the replica that answered them. Each inner array holds one replica's
     * reads as indexes into {@code required}, in the order in which the reads ended.
     */
    private final int[][] replicas;
    /**
     * Lets a scan over one replica's stale reads stop early. Element [r][i] is the earliest call time of the reads in
     * {@code replicas[r]} from position i on.
     */
    private final long[][] lowestReadCall;
    /**
     * For each operation that got no response, the index of the previous such operation with an equal input, or -1 if
     * there is none. Such operations are interchangeable, so the search tries them only in the order of their calls.
     */
    private final int[] previousWithEqualInput;

    private final Map<LinearizationSearchState<S>, LinearizationSearchState<S>> visited = new LinkedHashMap<>();
    /**
     * The search's work queues of partial linearizations. The search tries to extend each one with an operation from
     * {@code required}, the operations that got a response. The list is indexed by progress: a linearization in queue i
     * contains the first i of those operations, but not the next one.
     */
    private final List<ArrayDeque<LinearizationSearchState<S>>> waiting = new ArrayList<>();
    /**
     * The search's lower-priority work queues, indexed like {@link #waiting}. A partial linearization moves here after
     * the search has tried to extend it with the operations that got a response. The search then tries the operations
     * that got no response.
     */
    private final List<ArrayDeque<LinearizationSearchState<S>>> waitingForOptional = new ArrayList<>();

    private int highest;
    private int configurations;
    private long steps;
    private @Nullable LinearizationSearchState<S> furthest;

    LinearizationSearch(
            Model<S, I, O> model,
            List<OperationWithRetries<I, O>> required,
            List<OperationWithRetries<I, O>> options,
            Collection<S> starts,
            int maxConfigurations) {
        this.model = model;
        this.required = required.stream().sorted(OperationWithRetries.BY_END).toList();
        this.options = options.stream()
                .filter(effect -> effect.possible && !effect.isStale())
                .sorted(OperationWithRetries.BY_CALL)
                .toList();
        this.starts = starts;
        this.maxConfigurations = maxConfigurations;
        this.viable = model.viable(this.required.stream()
                .flatMap(effect -> effect.answered.stream().<O>map(Operation::output))
                .toList());
        int count = required.size();
        mayComeNext = new int[count][];
        isRead = new boolean[count];
        lowestCall = new long[count + 1];
        lowestCall[count] = Long.MAX_VALUE;
        for (int rank = count - 1; rank >= 0; rank--) {
            OperationWithRetries<I, O> effect = this.required.get(rank);
            O output = output(effect);
            isRead[rank] = effect.isStale() || model.isRead(effect.input, output);
            for (S state : model.onlyIn(effect.input, output)) {
                needing.merge(state, new int[] {rank}, LinearizationSearch::joined);
            }
            lowestCall[rank] = effect.isStale() ? lowestCall[rank + 1] : Math.min(lowestCall[rank + 1], effect.call);
        }
        replicas = replicas();
        lowestReadCall = new long[replicas.length][];
        for (int replica = 0; replica < replicas.length; replica++) {
            lowestReadCall[replica] = lowestCalls(replicas[replica]);
        }
        previousWithEqualInput = previousWithEqualInput();
    }

    @SuppressWarnings("NullAway") // The output is null only if type O is nullable.
    private static <O extends @Nullable Object> O output(OperationWithRetries<?, O> effect) {
        return effect.representative().output();
    }

    private static int[] joined(int[] some, int[] more) {
        int[] all = Arrays.copyOf(some, some.length + more.length);
        System.arraycopy(more, 0, all, some.length, more.length);
        return all;
    }

    private int[][] replicas() {
        Map<String, List<Integer>> reads = new LinkedHashMap<>();
        for (int rank = 0; rank < required.size(); rank++) {
            String replica = required.get(rank).replica();
            if (replica != null) {
                reads.computeIfAbsent(replica, name -> new ArrayList<>()).add(rank);
            }
        }
        return reads.values().stream()
                .map(ranks -> ranks.stream().mapToInt(Integer::intValue).toArray())
                .toArray(int[][]::new);
    }

    private long[] lowestCalls(int[] reads) {
        long[] lowest = new long[reads.length];
        for (int read = reads.length - 1; read >= 0; read--) {
            long call = required.get(reads[read]).call;
            lowest[read] = read == reads.length - 1 ? call : Math.min(call, lowest[read + 1]);
        }
        return lowest;
    }

    private int[] previousWithEqualInput() {
        Map<I, Integer> last = new HashMap<>();
        int[] result = new int[options.size()];
        for (int option = 0; option < result.length; option++) {
            Integer before = last.put(options.get(option).input, option);
            result[option] = before == null ? -1 : before;
        }
        return result;
    }

    /**
     * Searches for a linearization. Stops on finding one, on proving that none exists, or after examining
     * {@code maxConfigurations} search nodes.
     */
    Ending run() {
        return run(false);
    }

    /**
     * Like {@link #run()}, but keeps searching after a linearization is found. {@link #statesUntil} can then return
     * every state of the model that the history allows.
     */
    Ending runExhaustively() {
        return run(true);
    }

    private Ending run(boolean exhaustive) {
        for (int rank = 0; rank <= required.size(); rank++) {
            waiting.add(new ArrayDeque<>(1));
            waitingForOptional.add(new ArrayDeque<>(1));
        }
        for (S start : starts) {
            if (viable.test(start)) {
                found(new Step(start));
            }
        }
        while (highest >= 0 && (exhaustive || !isOrdered())) {
            if (configurations > maxConfigurations) {
                return Ending.LIMITED;
            }
            LinearizationSearchState<S> next = waiting.get(highest).poll();
            next = next == null ? waitingForOptional.get(highest).poll() : next;
            if (next == null) {
                highest--;
            } else if (next.rank < required.size()) {
                follow(next);
            }
        }
        return isOrdered() ? Ending.ORDERED : Ending.IMPOSSIBLE;
    }

    private boolean isOrdered() {
        return furthest != null && furthest.rank == required.size();
    }

    /**
     * Tries to extend the partial linearization {@code from} by one operation. This method is called up to three times
     * for each linearization. The first call tries the remaining operation that returned earliest. The second tries the
     * other operations that returned, and the third tries those that never returned.
     */
    private void follow(LinearizationSearchState<S> from) {
        int stage = from.stage++;
        if (stage < OPTIONAL) {
            (stage < REQUIRED ? waiting : waitingForOptional).get(from.rank).add(from);
        }
        switch (stage) {
            case TARGET -> placeRequired(from, from.rank);
            case REQUIRED -> {
                for (int effect : mayComeNext(from.rank)) {
                    if (effect != from.rank && !from.isPlaced(effect)) {
                        placeRequired(from, effect);
                    }
                }
            }
            default -> placeOptions(from);
        }
    }

    private void placeRequired(LinearizationSearchState<S> from, int number) {
        if (isRead[number]) {
            return;
        }
        OperationWithRetries<I, O> effect = required.get(number);
        Model.Next<S, O> next = next(from.state, effect);
        if (effect.wasAnswered(next.output()) && isViable(from, number, next.state())) {
            Step step = new Step(from, next.state());
            step.place(number);
            found(step);
        }
    }

    private void placeOptions(LinearizationSearchState<S> from) {
        long end = required.get(from.rank).end;
        for (int option = 0; option < options.size() && options.get(option).call <= end; option++) {
            if (from.isUsed(option)
                    || (previousWithEqualInput[option] >= 0 && !from.isUsed(previousWithEqualInput[option]))) {
                continue;
            }
            S state = next(from.state, options.get(option)).state();
            if (!Objects.equals(state, from.state) && isViable(from, ~option, state)) {
                Step step = new Step(from, state);
                step.use(option);
                found(step);
            }
        }
    }

    private Model.Next<S, O> next(S state, OperationWithRetries<I, O> effect) {
        steps++;
        return model.next(state, effect.input);
    }

    private boolean isViable(LinearizationSearchState<S> from, int placed, S state) {
        return viable.test(state) && (Objects.equals(state, from.state) || mayBeLeft(from, placed));
    }

    /**
     * Tells whether the operation {@code placed} may change the model's state without leading the search into a dead
     * end. Returns false if another remaining operation needs the current state, {@code from.state}, and no other
     * remaining operation can bring the state back.
     */
    private boolean mayBeLeft(LinearizationSearchState<S> from, int placed) {
        return !hasAnother(needing.getOrDefault(from.state, NONE), from, placed)
                || hasAnother(making.computeIfAbsent(from.state, this::making), from, placed);
    }

    /**
     * Returns whether any operation in {@code effects}, other than {@code placed}, is still missing from the partial
     * linearization {@code from}. Operations are given by index. The scan runs backwards, because a match is most
     * likely at the end.
     */
    private boolean hasAnother(int[] effects, LinearizationSearchState<S> from, int placed) {
        for (int at = effects.length - 1; at >= 0; at--) {
            if (effects[at] != placed && !isPlaced(from, effects[at])) {
                return true;
            }
        }
        return false;
    }

    private int[] making(S state) {
        IntStream ofRequired = IntStream.range(0, required.size())
                .filter(effect -> !isRead[effect] && model.mayMake(required.get(effect).input, state));
        IntStream ofOptions = IntStream.range(0, options.size())
                .filter(option -> model.mayMake(options.get(option).input, state))
                .map(option -> ~option);
        return IntStream.concat(ofOptions, ofRequired).toArray();
    }

    private boolean isPlaced(LinearizationSearchState<S> configuration, int effect) {
        return effect < 0
                ? configuration.isUsed(~effect)
                : effect < configuration.rank || configuration.isPlaced(effect);
    }

    private void found(Step step) {
        step.placeReads();
        LinearizationSearchState<S> found = step.finish();
        LinearizationSearchState<S> earlierEqual = visited.get(found);
        for (LinearizationSearchState<S> other = earlierEqual; other != null; other = other.earlierEqual) {
            if (other.dominates(found)) {
                other.fromRank = Math.min(other.fromRank, found.fromRank);
                return;
            }
        }
        found.earlierEqual = earlierEqual;
        // Equal search nodes form a linked list, whose head is the map's value. Make the new node the head. It does not
        // matter that put() keeps the old key.
        visited.put(found, found);
        configurations++;
        waiting.get(found.rank).add(found);
        highest = Math.max(highest, found.rank);
        if (furthest == null || found.rank > furthest.rank) {
            furthest = found;
        }
    }

    /**
     * Returns the indexes of the operations that may be linearized next without violating real-time order. These are
     * the operations that were called by the time the earliest remaining one returned. Stale reads and operations
     * without a response are left out.
     *
     * @param rank the index of the remaining operation that returned earliest
     */
    private int[] mayComeNext(int rank) {
        int[] known = mayComeNext[rank];
        if (known == null) {
            long end = required.get(rank).end;
            int[] found = new int[8];
            int count = 0;
            for (int effect = rank; lowestCall[effect] <= end; effect++) {
                if (required.get(effect).call <= end && !required.get(effect).isStale()) {
                    found = count < found.length ? found : Arrays.copyOf(found, 2 * count);
                    found[count++] = effect;
                }
            }
            known = Arrays.copyOf(found, count);
            mayComeNext[rank] = known;
        }
        return known;
    }

    /**
     * Builds a new search node (a {@link LinearizationSearchState}) by appending operations to a copy of an existing node, or to
     * an empty linearization.
     */
    private final class Step {
        private final @Nullable LinearizationSearchState<S> from;
        private final S state;
        private final int base;
        private int rank;
        private long[] placed;
        private long[] used;
        private int[] nextStaleReads;
        private int[] order = new int[4];
        private int count;

        Step(S start) {
            this.from = null;
            this.state = start;
            this.base = 0;
            this.placed = new long[1];
            this.used = new long[0];
            this.nextStaleReads = new int[replicas.length];
        }

        Step(LinearizationSearchState<S> from, S state) {
            this.from = from;
            this.state = state;
            this.base = from.rank & -Long.SIZE;
            this.rank = from.rank;
            this.placed = from.placed.clone();
            this.used = from.used;
            this.nextStaleReads = from.nextStaleReads.clone();
        }

        void place(int effect) {
            placed = BitSetUtils.set(placed, effect - base);
            add(effect);
            while (rank < required.size() && isPlaced(rank)) {
                rank++;
            }
        }

        void use(int option) {
            used = BitSetUtils.set(used.clone(), option);
            add(~option);
        }

        private void add(int number) {
            order = count < order.length ? order : Arrays.copyOf(order, 2 * count);
            order[count++] = number;
        }

        private boolean isPlaced(int effect) {
            return BitSetUtils.get(placed, effect - base);
        }

        void placeReads() {
            int before;
            do {
                before = count;
                if (rank < required.size()) {
                    for (int effect : mayComeNext(rank)) {
                        placeIfRead(effect);
                    }
                }
                for (int replica = 0; replica < replicas.length; replica++) {
                    placeStaleReads(replica);
                }
            } while (count > before);
        }

        private void placeStaleReads(int replica) {
            int[] reads = replicas[replica];
            if (nextStaleReads[replica] == reads.length) {
                return;
            }
            long end = required.get(reads[nextStaleReads[replica]]).end;
            for (int read = nextStaleReads[replica];
                    read < reads.length && lowestReadCall[replica][read] <= end;
                    read++) {
                if (required.get(reads[read]).call <= end) {
                    placeIfRead(reads[read]);
                }
            }
            while (nextStaleReads[replica] < reads.length && isPlaced(reads[nextStaleReads[replica]])) {
                nextStaleReads[replica]++;
            }
        }

        private void placeIfRead(int number) {
            if (isRead[number] && !isPlaced(number)) {
                OperationWithRetries<I, O> effect = required.get(number);
                Model.Next<S, O> next = next(state, effect);
                if (effect.wasAnswered(next.output()) && Objects.equals(next.state(), state)) {
                    place(number);
                }
            }
        }

        LinearizationSearchState<S> finish() {
            long[] compact = BitSetUtils.trimmed(placed, (rank - base) / Long.SIZE);
            return new LinearizationSearchState<>(
                    rank,
                    compact,
                    BitSetUtils.trimmed(used, 0),
                    nextStaleReads,
                    state,
                    from,
                    Arrays.copyOf(order, count));
        }
    }

    /** Returns how many nodes the search has examined. */
    int configurations() {
        return configurations;
    }

    /** Returns how often the search has applied an operation to the model. */
    long steps() {
        return steps;
    }

    /**
     * Returns the partial linearization that got furthest through the history. Returns null if there is none, which
     * happens if the model rules out every initial state.
     */
    @Nullable
    LinearizationSearchState<S> furthest() {
        return furthest;
    }

    /**
     * Returns the operations of the partial linearization that got furthest through the history, in order. If the
     * search succeeded, the list is a complete linearization.
     */
    List<OperationWithRetries<I, O>> order() {
        ArrayDeque<LinearizationSearchState<S>> way = new ArrayDeque<>();
        for (LinearizationSearchState<S> at = furthest; at != null; at = at.parent) {
            way.addFirst(at);
        }
        List<OperationWithRetries<I, O>> order = new ArrayList<>();
        for (LinearizationSearchState<S> at : way) {
            for (int step : at.steps) {
                order.add(step >= 0 ? required.get(step) : options.get(~step));
            }
        }
        return order;
    }

    /**
     * Returns all model states that the search visited while linearizing a prefix of the history. The set is complete
     * only if the search was exhaustive, or if it failed after that prefix.
     *
     * @param rank the index in {@code required} of the prefix's last operation
     */
    Set<S> statesUntil(int rank) {
        return states(configuration -> configuration.fromRank <= rank);
    }

    /**
     * Returns the states that the model can have immediately after a prefix of the history has been linearized.
     *
     * @param rank the index in {@code required} of the prefix's last operation
     */
    Set<S> statesAt(int rank) {
        return states(configuration -> configuration.fromRank <= rank && configuration.rank > rank);
    }

    private Set<S> states(Predicate<LinearizationSearchState<S>> isMeant) {
        Set<S> states = new LinkedHashSet<>();
        for (LinearizationSearchState<S> newest : visited.values()) {
            for (LinearizationSearchState<S> at = newest; at != null; at = at.earlierEqual) {
                if (isMeant.test(at)) {
                    states.add(at.state);
                }
            }
        }
        return states;
    }
}
