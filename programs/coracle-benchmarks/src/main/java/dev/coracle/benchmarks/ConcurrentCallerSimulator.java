package dev.coracle.benchmarks;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * A load generator that simulates independent callers on one thread. Each caller sends its next proposal when its
 * previous one completes. Unlike a {@link ClosedLoopLoadGenerator}, it keeps the number in flight constant even if responses arrive
 * out of order, as with many groups.
 */
public final class ConcurrentCallerSimulator {
    private record Answer(long beginNanos, @Nullable Throwable failure) {}

    private final int callers;
    private final Supplier<CompletableFuture<?>> propose;
    private final Consumer<Throwable> onFailure;
    private final BlockingQueue<Answer> answers;

    /** The number of proposals whose responses have not yet been taken from {@link #answers}. */
    private int underWay;

    /**
     * Creates a load generator with no proposals in flight.
     *
     * @param propose sends one proposal, whose future must complete within some deadline
     * @param onFailure receives the cause of each failure
     */
    public ConcurrentCallerSimulator(
            int callers, Supplier<CompletableFuture<?>> propose, Consumer<Throwable> onFailure) {
        this.callers = callers;
        this.propose = propose;
        this.onFailure = onFailure;
        this.answers = new ArrayBlockingQueue<>(callers);
    }

    /** Runs the load for {@code nanos} nanoseconds, and leaves the last proposals in flight. */
    public ClosedLoopLoadGenerator.Result run(long nanos) throws InterruptedException {
        Histogram latencies = new Histogram(3);
        long failed = 0;
        long begin = System.nanoTime();
        long now = begin;
        while (now - begin < nanos) {
            for (; underWay < callers; underWay++) {
                long sent = now;
                var unused = propose.get().whenComplete((result, failure) -> answers.add(new Answer(sent, failure)));
            }
            Answer answer = answers.take();
            underWay--;
            now = System.nanoTime();
            if (answer.failure == null) {
                latencies.recordValue(now - answer.beginNanos);
            } else {
                failed++;
                onFailure.accept(answer.failure);
            }
        }
        return new ClosedLoopLoadGenerator.Result(latencies, failed, now - begin);
    }

    /** Waits for all proposals in flight, and returns how many of them failed. */
    public long drain() throws InterruptedException {
        long failed = 0;
        for (; underWay > 0; underWay--) {
            Throwable failure = answers.take().failure;
            if (failure != null) {
                failed++;
                onFailure.accept(failure);
            }
        }
        return failed;
    }
}
