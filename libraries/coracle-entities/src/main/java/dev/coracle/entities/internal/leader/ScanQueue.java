package dev.coracle.entities.internal.leader;

import static dev.coracle.entities.internal.leader.ScanCapacity.MAX_ACTIVE;

import dev.coracle.entities.internal.format.FieldSearch;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.extension.EntityReadCounters;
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
 * that have run the most steps are <em>active</em> and take turns.
 */
public final class ScanQueue {
    /** Steps run back to back for this long. Each return to the applier has its own delay, but commands wait meanwhile. */
    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** Long enough for a busy host to commit a batch. */
    private static final long YIELD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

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

    private final ScanCapacity capacity = ScanCapacity.ofShard();
    private long lastNumber;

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
            capacity.onArrival(steps.size(), nowNanos);
        }
        takeExcess().forEach(this::refuse);
        if (starts) {
            runSlice();
        }
        return step.response;
    }

    /** Pauses an idle queue briefly, so that waiting commands run before the next scans. */
    public void yieldToCommands() {
        synchronized (this) {
            if (isRunning) {
                return;
            }
            isRunning = true;
        }
        environment.schedule(this::endPause, YIELD_NANOS);
    }

    private void runSlice() {
        long beginNanos = environment.nanoTime();
        budget.begin(beginNanos);
        try {
            // The count ends the slice in a simulation, where steps take no time.
            int count = 0;
            for (Step step = takeNext(); step != null; step = takeNext()) {
                run(step);
                if (++count == MAX_ACTIVE || environment.nanoTime() - beginNanos >= SLICE_NANOS) {
                    break;
                }
            }
            take(step -> beginNanos - step.sinceNanos >= step.timeoutNanos / 2).forEach(ScanQueue::postpone);
        } finally {
            environment.schedule(this::endPause, budget.end(beginNanos, environment.nanoTime()));
        }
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
                return;
            }
        }
        applier.execute(this::runSlice);
    }

    private void refuse(Step step) {
        String message = "where: the shard's queue of scans is full; " + advice.apply(step.search);
        step.response.completeExceptionally(capacity.refuse(message, environment.nanoTime()));
    }

    private synchronized List<Step> takeExcess() {
        int limit = capacity.limit(steps.stream().mapToInt(Step::earlierSteps));
        List<Step> excess = new ArrayList<>();
        while (steps.size() > limit) {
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
        take(step -> true)
                .forEach(step -> step.response.completeExceptionally(
                        new DecidingStateMachine.DeferredQueryException("the replica was closed during the search")));
    }
}
