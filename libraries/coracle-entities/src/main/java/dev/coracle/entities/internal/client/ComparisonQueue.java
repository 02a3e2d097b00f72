package dev.coracle.entities.internal.client;

import dev.coracle.RaftException;
import dev.coracle.entities.internal.leader.ScanCapacity;
import dev.coracle.internal.foundation.extension.EntityReadCounters;
import dev.coracle.internal.requests.command.ClientEnvironment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Queues the scans of one entity type for which a host or client must convert and compare the states itself. The work
 * runs on a separate thread, so that the results of commands do not wait for it. The oldest scans are active and take
 * turns. The queues of a process pause, so that together they use about a quarter of its processors. Thread-safe.
 */
public final class ComparisonQueue {
    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** Limits the pause after a slice that took long for another reason, such as a garbage collection. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The capacity counts this much elapsed time as one step, because the cost of a conversion varies widely. */
    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Until the oldest scan has been queued this long, only an overload makes time count. A cold JVM is slow. */
    private static final long WARM_UP_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The number of processors that all queues of this process may use. */
    private static final double PROCESSORS = Runtime.getRuntime().availableProcessors() / 4.0;

    private static final AtomicInteger RUNNING_QUEUES = new AtomicInteger();

    private record Step(Scan scan, long number, BooleanSupplier work, CompletableFuture<Boolean> done) {}

    private final ClientEnvironment environment;

    // These fields, and those of the scans, are guarded by this object's lock.
    private final List<Scan> scans = new ArrayList<>();
    private final ScanCapacity capacity = ScanCapacity.ofCaller();
    private long lastNumber;
    private long lastUpdateNanos;
    private boolean hasArrivalSinceRefusal;
    private boolean isRunning;
    private boolean isPaused;

    ComparisonQueue(ClientEnvironment environment) {
        this.environment = environment;
        // A closed client discards its timers. Without pauses, each scan soon fails at its next request.
        environment.whenClosed(this::endPause);
    }

    /** One search of all shards. It enters the queue only if it turns out to need it. */
    final class Scan {
        private final Supplier<String> advice;
        private final Queue<Step> steps = new ArrayDeque<>(0);
        private BooleanSupplier isAbandoned = () -> false;
        private boolean hasEntered;
        private long enteredNanos;

        /** This scan's share of the time that has elapsed while it was active. */
        private long usedNanos;

        /** The failure for further steps, once the scan has been refused or has ended. */
        private @Nullable Throwable failure;

        /**
         * Creates a scan that has not entered the queue.
         *
         * @param advice says why the search scans, and how to avoid that
         */
        Scan(Supplier<String> advice) {
            this.advice = advice;
        }

        /** Drops this scan once the condition holds, because a blocking callback can delay the call of {@link #end}. */
        void abandonWhen(BooleanSupplier condition) {
            synchronized (ComparisonQueue.this) {
                isAbandoned = condition;
            }
        }

        /** Enters the queue if this scan has not done so yet, and returns whether the scan is active. */
        boolean enter() {
            synchronized (ComparisonQueue.this) {
                if (!hasEntered && failure == null) {
                    enteredNanos = chargeElapsedTime();
                    hasEntered = true;
                    hasArrivalSinceRefusal = true;
                    scans.add(this);
                    EntityReadCounters.QUEUED_SCANS.increment();
                    capacity.onArrival(scans.size(), enteredNanos);
                }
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
                    steps.add(new Step(this, ++lastNumber, work, done));
                    update();
                } else {
                    environment.fail(done, failure);
                }
            }
            return done;
        }

        /** Leaves the queue when the search has ended, with the given failure or with none. */
        void end(@Nullable Throwable outcome) {
            synchronized (ComparisonQueue.this) {
                // Count a shard's refusal too, because this queue might otherwise never notice the overload.
                if (failure == null
                        && outcome != null
                        && RaftException.of(outcome).kind() == RaftException.Kind.OVERLOADED) {
                    capacity.onRefusal(environment.nanoTime());
                }
                if (hasEntered || outcome != null) {
                    remove(this, new CancellationException());
                    update();
                }
            }
        }
    }

    private List<Scan> active() {
        return scans.subList(0, Math.min(ScanCapacity.MAX_ACTIVE, scans.size()));
    }

    /** Divides the time since the last call among the active scans, and returns the current time. */
    private long chargeElapsedTime() {
        long nowNanos = environment.nanoTime();
        List<Scan> active = active();
        active.forEach(scan -> scan.usedNanos += (nowNanos - lastUpdateNanos) / active.size());
        lastUpdateNanos = nowNanos;
        return nowNanos;
    }

    private synchronized void remove(Scan scan, Throwable failure) {
        scan.failure = Objects.requireNonNullElse(scan.failure, failure);
        if (scan.hasEntered) {
            chargeElapsedTime();
            EntityReadCounters.QUEUED_SCANS.add(scans.remove(scan) ? -1 : 0);
            scan.steps.forEach(step -> environment.fail(step.done, failure));
            scan.steps.clear();
        }
    }

    /** Refuses the scans beyond the capacity, and starts a slice if the queue is idle and has work. */
    private void update() {
        List<Scan> abandoned = active().stream()
                .filter(scan -> scan.isAbandoned.getAsBoolean())
                .toList();
        abandoned.forEach(scan -> remove(scan, new CancellationException()));
        long nowNanos = chargeElapsedTime();
        boolean countsTime =
                capacity.isOverloaded() || (!scans.isEmpty() && nowNanos - scans.get(0).enteredNanos >= WARM_UP_NANOS);
        int limit = capacity.limit(
                active().stream().mapToInt(scan -> countsTime ? (int) (scan.usedNanos / STEP_NANOS) : 0));
        while (scans.size() > limit) {
            Scan last = scans.get(scans.size() - 1);
            String message = "where: the caller's queue of scans is full; " + last.advice.get();
            // Only continued arrivals are an overload. One burst must not cost the active scans their places.
            remove(last, hasArrivalSinceRefusal ? capacity.refuse(message, nowNanos) : ScanCapacity.refusal(message));
            hasArrivalSinceRefusal = false;
        }
        Step step = active().stream()
                .map(scan -> scan.steps.peek())
                .filter(Objects::nonNull)
                .min(Comparator.comparingLong(Step::number))
                .orElse(null);
        if (!isRunning && step != null) {
            isRunning = true;
            RUNNING_QUEUES.incrementAndGet();
            environment.execute(() -> runSlice(step));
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
            if (!hasMore && step.scan.steps.remove(step)) {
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
