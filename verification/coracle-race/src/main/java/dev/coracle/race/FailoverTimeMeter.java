package dev.coracle.race;

import dev.coracle.benchmarks.LoadGeneratorClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Measures the time from killing a leader to the next acknowledged write, as seen by callers in another process.
 *
 * <p>The callers send a write every {@link #GAP} without waiting for responses, so a write that the killed leader never
 * answers does not delay the others. If the newest write fails, the next is sent immediately. Writes sent before the
 * kill are ignored, because the old leader's responses to them may still be in flight.
 */
final class FailoverTimeMeter {
    /** The interval between writes. */
    static final Duration GAP = Duration.ofMillis(5);

    /** The time after which the cluster is considered not to have recovered. */
    static final Duration LIMIT = Duration.ofSeconds(30);

    private static final Duration BEFORE_KILL = Duration.ofMillis(200);

    private final Supplier<CompletableFuture<?>> write;
    private final LoadGeneratorClock waiter;

    /** Creates a meter that calls {@code write} to send each write. */
    FailoverTimeMeter(Supplier<CompletableFuture<?>> write, LoadGeneratorClock waiter) {
        this.write = write;
        this.waiter = waiter;
    }

    /**
     * Sends writes continuously and kills the leader. Returns the nanoseconds from just before the kill until a new
     * write is acknowledged.
     *
     * @throws IllegalStateException if no write is acknowledged within {@link #LIMIT}
     */
    long measure(Runnable kill) throws InterruptedException {
        long begin = waiter.nanoTime();
        while (waiter.nanoTime() - begin < BEFORE_KILL.toNanos()) {
            pace(write.get());
        }
        long killed = waiter.nanoTime();
        kill.run();
        List<CompletableFuture<?>> open = new ArrayList<>();
        while (waiter.nanoTime() - killed < LIMIT.toNanos()) {
            CompletableFuture<?> newest = write.get();
            open.add(newest);
            waiter.await(newest, GAP.toNanos());
            open.removeIf(CompletableFuture::isCompletedExceptionally);
            if (open.stream().anyMatch(answer -> answer.isDone() && !answer.isCompletedExceptionally())) {
                return waiter.nanoTime() - killed;
            }
        }
        throw new IllegalStateException(
                "No write was acknowledged in the " + LIMIT.toSeconds() + " s after the leader was killed");
    }

    private void pace(CompletableFuture<?> answer) throws InterruptedException {
        long next = waiter.nanoTime() + GAP.toNanos();
        waiter.await(answer, GAP.toNanos());
        waiter.sleep(Math.max(0, next - waiter.nanoTime()));
    }
}
