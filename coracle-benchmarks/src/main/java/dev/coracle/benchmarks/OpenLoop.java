package dev.coracle.benchmarks;

import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * One client whose proposals are due at given times, whether earlier ones are answered or not. A latency counts from when
 * the proposal was due until the client has seen the answer, so a stall counts for every proposal that it delays.
 *
 * <p>The number under way is limited. Proposals beyond it wait in the schedule, which takes no memory.
 */
public final class OpenLoop {
    private record Flight(long dueNanos, CompletableFuture<?> answer) {}

    private final LongSupplier gapNanos;
    private final int mostInFlight;
    private final Supplier<CompletableFuture<?>> propose;
    private final Consumer<Throwable> onFailure;
    private final Waiter waiter;

    /**
     * A client with nothing under way.
     *
     * @param gapNanos the time from one proposal to the next
     * @param propose makes one proposal; its future ends within some deadline
     * @param onFailure gets the cause of each failure
     */
    public OpenLoop(
            LongSupplier gapNanos,
            int mostInFlight,
            Supplier<CompletableFuture<?>> propose,
            Consumer<Throwable> onFailure,
            Waiter waiter) {
        this.gapNanos = gapNanos;
        this.mostInFlight = mostInFlight;
        this.propose = propose;
        this.onFailure = onFailure;
        this.waiter = waiter;
    }

    /** The gaps, in nanoseconds, between arrivals that are independent of each other: a Poisson process. */
    public static LongSupplier poisson(int perSecond, RandomGenerator random) {
        return () -> Math.round(random.nextExponential() * 1e9 / perSecond);
    }

    /**
     * What came back.
     *
     * @param latencies of the proposals that were answered
     * @param failed the number of those that failed
     * @param unsent the number of those that were due and were given up
     * @param nanos from the beginning to the end of the time or, if that is later, to the last answer
     */
    public record Result(LatencyHistogram latencies, long failed, long unsent, long nanos) {
        /** The rate of the proposals that were answered. */
        public double perSecond() {
            return latencies.count() * 1e9 / nanos;
        }
    }

    /**
     * Makes the proposals that are due within so long, and waits for their answers. Those that are still not made when a
     * tenth more of the time has passed are given up.
     */
    public Result run(long nanos) throws InterruptedException {
        ArrayDeque<Flight> flights = new ArrayDeque<>();
        LatencyHistogram latencies = new LatencyHistogram();
        long failed = 0;
        long unsent = 0;
        long giveUp = nanos + nanos / 10;
        long begin = waiter.nanoTime();
        long due = gapNanos.getAsLong();
        long now = 0;
        while (due < nanos || !flights.isEmpty()) {
            Flight oldest = flights.peek();
            boolean isFull = flights.size() == mostInFlight;
            if (oldest != null && oldest.answer.isDone()) {
                flights.remove();
                if (oldest.answer.isCompletedExceptionally()) {
                    failed++;
                    onFailure.accept(
                            oldest.answer.handle((result, failure) -> failure).join());
                } else {
                    latencies.record(waiter.nanoTime() - begin - oldest.dueNanos);
                }
            } else if (due < nanos && now >= giveUp) {
                for (; due < nanos; due += gapNanos.getAsLong()) {
                    unsent++;
                }
            } else if (due < nanos && !isFull && now >= due) {
                flights.add(new Flight(due, propose.get()));
                due += gapNanos.getAsLong();
            } else if (oldest == null) {
                waiter.sleep(due - now);
            } else {
                waiter.await(oldest.answer, due < nanos && !isFull ? due - now : nanos);
            }
            now = waiter.nanoTime() - begin;
        }
        return new Result(latencies, failed, unsent, Math.max(now, nanos));
    }
}
