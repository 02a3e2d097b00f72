package dev.coracle.benchmarks;

import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.HdrHistogram.Histogram;

/**
 * An open-loop load generator, which sends proposals on a schedule without waiting for earlier responses. Latency is
 * measured from the time at which a proposal was due. If the system stalls, the stall is therefore included in the
 * latency of every delayed proposal.
 *
 * <p>The number of proposals in flight is limited. Proposals beyond that limit are sent late, and use no memory until
 * then.
 */
public final class OpenLoopLoadGenerator {
    private record Flight(long dueNanos, CompletableFuture<?> answer) {}

    private final LongSupplier gapNanos;
    private final int mostInFlight;
    private final Supplier<CompletableFuture<?>> propose;
    private final Consumer<Throwable> onFailure;
    private final LoadGeneratorClock waiter;

    /**
     * Creates a load generator with no proposals in flight.
     *
     * @param gapNanos supplies the time from one proposal to the next
     * @param propose sends one proposal, whose future must complete within some deadline
     * @param onFailure receives the cause of each failure
     */
    public OpenLoopLoadGenerator(
            LongSupplier gapNanos,
            int mostInFlight,
            Supplier<CompletableFuture<?>> propose,
            Consumer<Throwable> onFailure,
            LoadGeneratorClock waiter) {
        this.gapNanos = gapNanos;
        this.mostInFlight = mostInFlight;
        this.propose = propose;
        this.onFailure = onFailure;
        this.waiter = waiter;
    }

    /** Returns a supplier of the intervals, in nanoseconds, of a Poisson process with the given rate. */
    public static LongSupplier poisson(int perSecond, RandomGenerator random) {
        return () -> Math.round(random.nextExponential() * 1e9 / perSecond);
    }

    /**
     * The result of a run.
     *
     * @param latencies the latencies of the successful proposals
     * @param failed the number of failed proposals
     * @param unsent the number of scheduled proposals that were never sent
     * @param nanos the planned duration of the run, or the time until the last response if that is longer
     */
    public record Result(Histogram latencies, long failed, long unsent, long nanos) {
        /** Returns the number of successful proposals per second. */
        public double perSecond() {
            return latencies.getTotalCount() * 1e9 / nanos;
        }
    }

    /**
     * Sends the proposals that are scheduled within {@code nanos} nanoseconds, and waits for their responses. Proposals
     * that are still unsent after 10% of additional time are dropped.
     */
    public Result run(long nanos) throws InterruptedException {
        ArrayDeque<Flight> flights = new ArrayDeque<>();
        Histogram latencies = new Histogram(3);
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
                    latencies.recordValue(waiter.nanoTime() - begin - oldest.dueNanos);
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
