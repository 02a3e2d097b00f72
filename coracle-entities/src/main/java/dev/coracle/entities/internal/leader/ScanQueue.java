package dev.coracle.entities.internal.leader;

import dev.coracle.RaftException;
import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.entities.internal.format.FieldSearch;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.internal.command.EntityReadCounters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Queues the scan steps of one replica, and runs them with the pauses that the {@link ScanBudget} demands. The scans
 * that have run the most steps are <em>active</em> and take turns. The others wait, so that an overloaded shard still
 * finishes some scans. The queue's capacity is an amount of work, so a slow machine does not refuse more scans.
 */
public final class ScanQueue {
    private static final int MAX_ACTIVE = 8;
    static final int MAX_STEPS = 256;

    /** The number of steps that the queued scans may need in total, if each is as long as the active ones. */
    private static final int MAX_BACKLOG_STEPS = 400;

    /** After this many refusals, the capacity falls to a quarter, so that little is left when the searches stop. */
    private static final int OVERLOAD_REFUSALS = 32;

    /** An overload ends when the queue is almost empty, and has refused nothing for this long. */
    private static final long CALM_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Limits a pause, so that waiting steps get a response before their timeout. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    /** Steps run back to back for this long, because each return to the applier has its own delay. */
    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** Commands count as running for this long after a batch. */
    private static final long BUSY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A caller needs about this multiple of the time of one decoding to receive, convert and compare a state. */
    static final int CALLER_DECODINGS = 7;

    private record Step(
            FieldSearch search,
            int earlierSteps,
            long number,
            long sinceNanos,
            long timeoutNanos,
            CompletableFuture<ShardResponse> response) {
        static final Comparator<Step> FURTHEST_FIRST =
                Comparator.comparingInt(Step::earlierSteps).reversed().thenComparingLong(Step::number);
    }

    private final DecidingStateMachine.Environment environment;
    private final Executor applier;
    private final ScanBudget budget;
    private final Function<FieldSearch, ShardResponse> runner;
    private final Function<FieldSearch, String> advice;

    // Guarded by this object's lock, because the timer and close() run on other threads than the applier.
    private final NavigableSet<Step> steps = new TreeSet<>(Step.FURTHEST_FIRST);
    private boolean isRunning;

    private long lastNumber;
    private long recentRefusals;
    private long lastRefusalNanos;
    private long busyUntilNanos;
    private long seenBatches;

    /** The estimated time that callers need for the responses of the current slice. */
    private long callerNanos;

    /**
     * Creates an empty queue.
     *
     * @param advice says why a search scans, and how to avoid that
     */
    public ScanQueue(
            DecidingStateMachine.Environment environment,
            Executor applier,
            ScanBudget budget,
            Function<FieldSearch, ShardResponse> runner,
            Function<FieldSearch, String> advice) {
        this.environment = environment;
        this.applier = applier;
        this.budget = budget;
        this.runner = runner;
        this.advice = advice;
        busyUntilNanos = environment.nanoTime();
    }

    /**
     * Runs, queues or refuses a step. Must be called on the applier thread.
     *
     * @param earlierSteps the number of steps that the same scan has run on this replica
     */
    public CompletableFuture<ShardResponse> add(FieldSearch search, int earlierSteps, Duration timeLeft) {
        long nowNanos = environment.nanoTime();
        Step step =
                new Step(search, earlierSteps, ++lastNumber, nowNanos, timeLeft.toNanos(), new CompletableFuture<>());
        boolean starts;
        synchronized (this) {
            steps.add(step);
            EntityReadCounters.QUEUED_SCANS.increment();
            starts = !isRunning;
            isRunning = true;
            if (steps.size() <= 2 && nowNanos - lastRefusalNanos >= CALM_NANOS) {
                recentRefusals = 0;
            }
        }
        takeExcess().forEach(this::refuse);
        if (starts) {
            runSlice();
        }
        return step.response;
    }

    /**
     * Counts a caller's work on the running step's response, by timing a decoding of the states that it must compare.
     * That work delays the results of the caller's commands, and scans would pile up there instead of in this queue.
     */
    void chargeForCaller(Runnable decoding) {
        long beginNanos = environment.nanoTime();
        decoding.run();
        callerNanos += CALLER_DECODINGS * (environment.nanoTime() - beginNanos);
    }

    private void runSlice() {
        budget.scanning.add(this);
        callerNanos = 0;
        long beginNanos = environment.nanoTime();
        try {
            // The count ends the slice in a simulation, where steps take no time.
            int count = 0;
            for (Step step = takeNext(); step != null; step = takeNext()) {
                run(step);
                if (++count == MAX_ACTIVE
                        || Math.max(environment.nanoTime() - beginNanos, callerNanos) >= SLICE_NANOS) {
                    break;
                }
            }
            take(step -> beginNanos - step.sinceNanos >= step.timeoutNanos / 2).forEach(ScanQueue::postpone);
        } finally {
            environment.schedule(this::endPause, pauseAfter(beginNanos));
        }
    }

    private long pauseAfter(long beginNanos) {
        long nowNanos = environment.nanoTime();
        long batches = budget.batches.sum();
        busyUntilNanos = batches == seenBatches ? busyUntilNanos : nowNanos + BUSY_NANOS;
        seenBatches = batches;
        // The replica and the callers work in parallel, so the slower side determines the pace.
        long ownNanos = nowNanos - beginNanos;
        long workNanos = Math.max(ownNanos, callerNanos);
        return Math.min(
                MAX_PAUSE_NANOS, workNanos - ownNanos + budget.pauseNanos(workNanos, busyUntilNanos - nowNanos > 0));
    }

    /** Responds without progress. The caller then sends the same step again, with a new timeout. */
    private static void postpone(Step step) {
        step.response.complete(ShardResponse.ofValue(FieldSearch.Candidates.CODEC.encode(
                new FieldSearch.Candidates(List.of(), step.search.after(), List.of()))));
    }

    private void run(Step step) {
        // The framework has already failed a step whose timeout has expired.
        if (environment.nanoTime() - step.sinceNanos < step.timeoutNanos) {
            EntityReadCounters.SCAN_STEPS.increment();
            try {
                step.response.complete(runner.apply(step.search));
            } catch (RuntimeException | Error e) {
                step.response.completeExceptionally(e);
            }
        }
    }

    private synchronized @Nullable Step takeNext() {
        Step next = steps.stream()
                .limit(MAX_ACTIVE)
                .min(Comparator.comparingLong(Step::number))
                .orElse(null);
        if (next != null) {
            steps.remove(next);
            EntityReadCounters.QUEUED_SCANS.decrement();
        }
        return next;
    }

    private void endPause() {
        synchronized (this) {
            if (steps.isEmpty()) {
                isRunning = false;
                budget.scanning.remove(this);
                return;
            }
        }
        applier.execute(this::runSlice);
    }

    private void refuse(Step step) {
        lastRefusalNanos = environment.nanoTime();
        recentRefusals++;
        EntityReadCounters.REFUSED_SCANS.increment();
        step.response.completeExceptionally(new RaftException(
                RaftException.Kind.OVERLOADED,
                RaftException.Certainty.RETRY,
                null,
                "where: the shard's queue of scans is full; " + advice.apply(step.search),
                null));
    }

    /** Removes the steps beyond the capacity. The median active scan shows the length, or in an overload the longest. */
    private synchronized List<Step> takeExcess() {
        boolean isOverloaded = recentRefusals >= OVERLOAD_REFUSALS;
        int length = steps.stream()
                .skip(isOverloaded ? 0 : MAX_ACTIVE / 2)
                .findFirst()
                .map(Step::earlierSteps)
                .orElse(0);
        int scans = Math.max(MAX_ACTIVE, MAX_BACKLOG_STEPS / Math.max(1, length));
        int capacity = Math.min(MAX_STEPS, isOverloaded ? scans / 4 : scans);
        List<Step> excess = new ArrayList<>();
        while (steps.size() > capacity) {
            excess.add(steps.pollLast());
            EntityReadCounters.QUEUED_SCANS.decrement();
        }
        return excess;
    }

    private synchronized List<Step> take(Predicate<Step> condition) {
        List<Step> taken = steps.stream().filter(condition).toList();
        taken.forEach(steps::remove);
        EntityReadCounters.QUEUED_SCANS.add(-taken.size());
        return taken;
    }

    /** Makes the callers of all queued steps retry. Called when the rows are closed. */
    public void clear() {
        budget.scanning.remove(this);
        take(step -> true)
                .forEach(step -> step.response.completeExceptionally(
                        new DecidingStateMachine.DeferredQueryException("the replica was closed during the search")));
    }
}
