package dev.coracle.entities.internal.client;

import dev.coracle.entities.internal.leader.ScanCapacity;
import dev.coracle.internal.command.ClientEnvironment;
import dev.coracle.internal.command.EntityReadCounters;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Queues the scans of one shard for which a host or client must convert and compare the states itself. The work runs on
 * a callback thread, so that the results of commands do not wait for it. The oldest scans are active and take turns.
 * All queues of a process together use at most a quarter of the processors. Thread-safe.
 */
public final class ComparisonQueue {
    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** This much work counts as one step for the capacity, because the cost of a conversion varies widely. */
    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** Limits the pause after a slice that took long for another reason, such as a garbage collection. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The number of processors that all queues of this process may use. */
    private static final double PROCESSORS = Runtime.getRuntime().availableProcessors() / 4.0;

    private static final AtomicInteger RUNNING_QUEUES = new AtomicInteger();

    private record Step(Scan scan, long number, BooleanSupplier work, CompletableFuture<Boolean> done) {}

    private final ClientEnvironment environment;

    // These fields, and those of the scans, are guarded by this object's lock.
    private final List<Scan> scans = new ArrayList<>();
    private final ScanCapacity capacity = new ScanCapacity();
    private long lastNumber;
    private boolean isRunning;
    private boolean isPaused;

    ComparisonQueue(ClientEnvironment environment) {
        this.environment = environment;
        // A closed client discards its timers. Without pauses, each scan soon fails at its next request.
        environment.whenClosed(this::endPause);
    }

    /**
     * Adds a scan, which keeps its place until {@code search} is done.
     *
     * @param advice says why the search scans, and how to avoid that
     */
    Scan add(CompletableFuture<?> search, String advice) {
        Scan scan = new Scan(advice);
        synchronized (this) {
            scans.add(scan);
            EntityReadCounters.QUEUED_SCANS.increment();
            capacity.onArrival(scans.size(), environment.nanoTime());
        }
        var unused = search.whenComplete((result, failure) -> {
            remove(scan, new CancellationException());
            update();
        });
        return scan;
    }

    /** One search's place in the queue. */
    final class Scan {
        private final String advice;
        private int steps;
        private long workNanos;
        private @Nullable Step next;
        private @Nullable Throwable failure;

        private Scan(String advice) {
            this.advice = advice;
        }

        /** Ignores the first two steps, in which a scan usually only waits, and compares a single state. */
        private int length() {
            return Math.max(steps - 2, (int) (workNanos / STEP_NANOS));
        }

        boolean isActive() {
            synchronized (ComparisonQueue.this) {
                return active().contains(this);
            }
        }

        /**
         * Waits until this scan is active, and then calls {@code work} repeatedly, until it returns false.
         *
         * @return a future that then completes, or fails if the scan is refused or {@code work} throws
         */
        CompletableFuture<Boolean> runStep(BooleanSupplier work) {
            CompletableFuture<Boolean> done = environment.newFuture();
            synchronized (ComparisonQueue.this) {
                if (failure == null) {
                    next = new Step(this, ++lastNumber, work, done);
                } else {
                    environment.fail(done, failure);
                }
            }
            update();
            return done;
        }
    }

    private List<Scan> active() {
        return scans.subList(0, Math.min(ScanCapacity.MAX_ACTIVE, scans.size()));
    }

    private synchronized void remove(Scan scan, Throwable failure) {
        if (scans.remove(scan)) {
            EntityReadCounters.QUEUED_SCANS.decrement();
            scan.failure = failure;
            if (scan.next != null) {
                environment.fail(scan.next.done, failure);
            }
        }
    }

    /** Refuses the scans beyond the capacity, and starts a slice if the queue is idle and has work. */
    private synchronized void update() {
        int limit = capacity.limit(active().stream()
                .map(Scan::length)
                .sorted(Comparator.reverseOrder())
                .mapToInt(length -> length));
        while (scans.size() > limit) {
            Scan last = scans.get(scans.size() - 1);
            String message = "where: the caller's queue of scans is full; " + last.advice;
            remove(last, capacity.refuse(message, environment.nanoTime()));
        }
        Step step = active().stream()
                .map(scan -> scan.next)
                .filter(Objects::nonNull)
                .min(Comparator.comparingLong(Step::number))
                .orElse(null);
        if (!isRunning && step != null) {
            isRunning = true;
            RUNNING_QUEUES.incrementAndGet();
            CompletableFuture<Step> start = environment.newFuture();
            var unused = start.thenAccept(this::runSlice);
            environment.complete(start, step);
        }
    }

    private void runSlice(Step step) {
        long beginNanos = environment.nanoTime();
        boolean hasMore = true;
        try {
            while (hasMore && environment.nanoTime() - beginNanos < SLICE_NANOS) {
                hasMore = step.work.getAsBoolean();
            }
        } catch (Throwable e) {
            remove(step.scan, e);
        }
        long workNanos = environment.nanoTime() - beginNanos;
        synchronized (this) {
            isPaused = true;
            step.scan.workNanos += workNanos;
            if (!hasMore) {
                step.scan.next = null;
                step.scan.steps++;
                environment.complete(step.done, true);
            }
        }
        double slowdown = Math.max(1, RUNNING_QUEUES.get() / PROCESSORS);
        environment.schedule(this::endPause, Math.min(MAX_PAUSE_NANOS, (long) (workNanos * (slowdown - 1))));
        if (environment.isClosed()) {
            endPause();
        }
    }

    private synchronized void endPause() {
        if (isPaused) {
            isPaused = false;
            isRunning = false;
            RUNNING_QUEUES.decrementAndGet();
            update();
        }
    }
}
