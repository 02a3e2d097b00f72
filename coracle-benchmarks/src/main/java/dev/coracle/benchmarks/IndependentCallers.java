package dev.coracle.benchmarks;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Callers that each make their next proposal when their last one is answered. One thread acts for all of them. Unlike a
 * {@link ClosedLoop}, they keep their number under way even if the answers come out of order, as those of many groups do.
 */
public final class IndependentCallers {
    private record Answer(long beginNanos, @Nullable Throwable failure) {}

    private final int callers;
    private final Supplier<CompletableFuture<?>> propose;
    private final Consumer<Throwable> onFailure;
    private final BlockingQueue<Answer> answers;

    /** The proposals whose answers have not been taken from {@link #answers}. */
    private int underWay;

    /**
     * Creates callers with nothing under way.
     *
     * @param propose makes one proposal; its future ends within some deadline
     * @param onFailure gets the cause of each failure
     */
    public IndependentCallers(int callers, Supplier<CompletableFuture<?>> propose, Consumer<Throwable> onFailure) {
        this.callers = callers;
        this.propose = propose;
        this.onFailure = onFailure;
        this.answers = new ArrayBlockingQueue<>(callers);
    }

    /** Goes on for so long, and leaves the last proposals under way. */
    public ClosedLoop.Result run(long nanos) throws InterruptedException {
        LatencyHistogram latencies = new LatencyHistogram();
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
                latencies.record(now - answer.beginNanos);
            } else {
                failed++;
                onFailure.accept(answer.failure);
            }
        }
        return new ClosedLoop.Result(latencies, failed, now - begin);
    }

    /** Waits for what is under way, and returns how many of those proposals failed. */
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
