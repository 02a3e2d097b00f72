package dev.coracle.entities.internal.leader;

import dev.coracle.RaftException;
import dev.coracle.effects.DecidingStateMachine;
import dev.coracle.entities.internal.format.FieldSearch;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.internal.command.EntityReadCounters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Queues the scan steps of one replica, and runs them with the pauses that the {@link ScanBudget} demands. The scans
 * that have come furthest are <em>active</em> and take turns. The others wait, so that an overloaded shard still
 * finishes some scans and has little work left when the searches stop.
 */
public final class ScanQueue {
    private static final int MAX_ACTIVE = 8;
    static final int MAX_STEPS = 256;

    /** The shard is overloaded if a scan has waited this long to become active. It is below the default timeout. */
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(4);

    /** The capacity of the queue during an overload. */
    private static final int OVERLOADED_STEPS = 2;

    /** An overload ends after this time without a refusal. A client retries a late refusal within it. */
    private static final long CALM_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** An overload ends after this time at the latest, because the reduced capacity itself causes refusals. */
    private static final long MAX_OVERLOAD_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Pauses are shortened so that each active scan runs within this time, even if very many replicas scan. */
    private static final long MAX_ROUND_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Steps run back to back for this long, because each return to the applier has its own delay. */
    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** A slice counts as at most this long, so that a pause of the JVM does not make the waiting scans time out. */
    private static final long MAX_WORK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Commands count as running for this long after a batch, and scans after a slice. */
    private static final long BUSY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** For this long, a burst of short scans runs as if there were no commands, so that none is refused. */
    private static final long BURST_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** A burst queues more than this many steps within a second after a quiet second. */
    private static final int MIN_BURST_STEPS = 32;

    /** In a burst, each scan that reaches the end of the shard earns this many slices at the higher rate. */
    private static final int SHORT_SCAN_SLICES = 4;

    private record Step(
            FieldSearch search,
            long number,
            long sinceNanos,
            long timeoutNanos,
            CompletableFuture<ShardResponse> response) {
        static final Comparator<Step> FURTHEST_FIRST = Comparator.comparing(
                        (Step step) -> RowKeys.state(step.search.after()), Arrays::compareUnsigned)
                .reversed()
                .thenComparingLong(Step::number);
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
    private long overloadEndNanos;
    private long lastRefusalNanos;
    private long busyUntilNanos;
    private long seenBatches;
    private long lastSliceNanos;
    private long quietUntilNanos;
    private long burstEndNanos;
    private long burstSlices;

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
        overloadEndNanos = environment.nanoTime();
        busyUntilNanos = overloadEndNanos;
        burstEndNanos = overloadEndNanos;
        lastSliceNanos = overloadEndNanos - BUSY_NANOS;
    }

    /** Runs, queues or refuses a step. Must be called on the applier thread. */
    public CompletableFuture<ShardResponse> add(FieldSearch search, Duration timeLeft) {
        long nowNanos = environment.nanoTime();
        Step step = new Step(search, ++lastNumber, nowNanos, timeLeft.toNanos(), new CompletableFuture<>());
        boolean starts;
        synchronized (this) {
            steps.add(step);
            EntityReadCounters.QUEUED_SCANS.increment();
            starts = !isRunning;
            isRunning = true;
            if (starts && nowNanos - lastSliceNanos >= BUSY_NANOS) {
                quietUntilNanos = nowNanos;
                burstSlices = 0;
            } else if (steps.size() > MIN_BURST_STEPS && nowNanos - quietUntilNanos < BUSY_NANOS) {
                burstEndNanos = quietUntilNanos + BURST_NANOS;
            }
        }
        if (nowNanos - lastRefusalNanos >= CALM_NANOS) {
            overloadEndNanos = nowNanos;
        }
        refuseBeyond(overloadEndNanos - nowNanos > 0 ? OVERLOADED_STEPS : MAX_STEPS);
        if (starts) {
            runSlice();
        }
        return step.response;
    }

    private void runSlice() {
        budget.scanning.add(this);
        long beginNanos = environment.nanoTime();
        lastSliceNanos = beginNanos;
        try {
            if (isOverdue(beginNanos)) {
                overloadEndNanos = beginNanos + MAX_OVERLOAD_NANOS;
                refuseBeyond(OVERLOADED_STEPS);
            }
            // The count ends the slice in a simulation, where steps take no time.
            int count = 0;
            for (Step step = takeNext(); step != null; step = takeNext()) {
                run(step);
                if (++count == MAX_ACTIVE || environment.nanoTime() - beginNanos >= SLICE_NANOS) {
                    break;
                }
            }
        } finally {
            environment.schedule(this::endPause, pauseAfter(beginNanos));
        }
    }

    private synchronized long pauseAfter(long beginNanos) {
        long nowNanos = environment.nanoTime();
        long batches = budget.batches.sum();
        busyUntilNanos = batches == seenBatches ? busyUntilNanos : nowNanos + BUSY_NANOS;
        seenBatches = batches;
        boolean isBurst = burstEndNanos - nowNanos > 0 && burstSlices > 0;
        burstSlices -= isBurst ? 1 : 0;
        boolean yields = busyUntilNanos - nowNanos > 0 && !isBurst;
        return Math.min(
                budget.pauseNanos(Math.min(MAX_WORK_NANOS, nowNanos - beginNanos), yields),
                MAX_ROUND_NANOS / Math.min(MAX_ACTIVE, steps.size() + 2));
    }

    private synchronized boolean isOverdue(long nowNanos) {
        return steps.stream().skip(MAX_ACTIVE).anyMatch(step -> nowNanos - step.sinceNanos >= MAX_WAIT_NANOS);
    }

    private void run(Step step) {
        // The framework has already failed a step whose timeout has expired.
        if (environment.nanoTime() - step.sinceNanos < step.timeoutNanos) {
            EntityReadCounters.SCAN_STEPS.increment();
            try {
                ShardResponse response = runner.apply(step.search);
                step.response.complete(response);
                if (burstEndNanos - step.sinceNanos > 0
                        && response.problem() == null
                        && FieldSearch.Candidates.CODEC.decode(response.value()).next() == null) {
                    burstSlices += SHORT_SCAN_SLICES;
                }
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

    private void refuseBeyond(int kept) {
        for (Step step : takeBeyond(kept)) {
            lastRefusalNanos = environment.nanoTime();
            EntityReadCounters.REFUSED_SCANS.increment();
            step.response.completeExceptionally(new RaftException(
                    RaftException.Kind.OVERLOADED,
                    RaftException.Certainty.RETRY,
                    null,
                    "where: the shard's queue of scans is full; " + advice.apply(step.search),
                    null));
        }
    }

    private synchronized List<Step> takeBeyond(int kept) {
        List<Step> taken = new ArrayList<>();
        while (steps.size() > kept) {
            taken.add(steps.pollLast());
            EntityReadCounters.QUEUED_SCANS.decrement();
        }
        return taken;
    }

    /** Makes the callers of all queued steps retry. Called when the rows are closed. */
    public void clear() {
        budget.scanning.remove(this);
        takeBeyond(0)
                .forEach(step -> step.response.completeExceptionally(
                        new DecidingStateMachine.DeferredQueryException("the replica was closed during the search")));
    }
}
