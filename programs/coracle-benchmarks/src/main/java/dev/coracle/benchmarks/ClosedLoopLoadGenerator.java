package dev.coracle.benchmarks;

import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;

/**
 * A closed-loop load generator that keeps a fixed number of proposals in flight. It waits for the oldest proposal, and
 * then sends a new one. Latency is measured until the client sees the response, including the time to wake up.
 */
public final class ClosedLoopLoadGenerator {
    private record Flight(long beginNanos, CompletableFuture<?> answer) {}

    private final int inFlight;
    private final Supplier<CompletableFuture<?>> propose;
    private final Predicate<Throwable> isFinal;
    private final ArrayDeque<Flight> flights = new ArrayDeque<>();

    /**
     * Creates a load generator with no proposals in flight.
     *
     * @param propose sends one proposal, whose future must complete within some deadline
     * @param isFinal decides whether the cause of a failure must abort the run
     */
    public ClosedLoopLoadGenerator(int inFlight, Supplier<CompletableFuture<?>> propose, Predicate<Throwable> isFinal) {
        this.inFlight = inFlight;
        this.propose = propose;
        this.isFinal = isFinal;
    }

    /**
     * The result of a run.
     *
     * @param latencies the latencies of the successful proposals
     * @param failed the number of failed proposals
     * @param nanos the duration of the run
     */
    public record Result(Histogram latencies, long failed, long nanos) {
        /** Returns the number of successful proposals per second. */
        public double perSecond() {
            return latencies.getTotalCount() * 1e9 / nanos;
        }
    }

    /**
     * Runs the load for {@code nanos} nanoseconds, and leaves the last proposals in flight.
     *
     * @throws CompletionException if a proposal fails in a way that aborts the run
     */
    public Result run(long nanos) {
        Histogram latencies = new Histogram(3);
        long failed = 0;
        long begin = System.nanoTime();
        long now = begin;
        while (now - begin < nanos) {
            while (flights.size() < inFlight) {
                flights.add(new Flight(System.nanoTime(), propose.get()));
            }
            Flight oldest = flights.remove();
            boolean answered = isAnswered(oldest);
            now = System.nanoTime();
            if (answered) {
                latencies.recordValue(now - oldest.beginNanos);
            } else {
                failed++;
            }
        }
        return new Result(latencies, failed, now - begin);
    }

    /** Waits for all proposals in flight to complete. */
    public void drain() {
        flights.forEach(this::isAnswered);
        flights.clear();
    }

    private boolean isAnswered(Flight flight) {
        try {
            flight.answer.join();
            return true;
        } catch (CompletionException e) {
            Throwable cause = e.getCause();
            if (cause == null || isFinal.test(cause)) {
                throw e;
            }
            return false;
        }
    }
}
