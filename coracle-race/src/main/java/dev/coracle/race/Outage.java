package dev.coracle.race;

import dev.coracle.benchmarks.Waiter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Measures the time from killing a leader to the next acknowledged write, as seen by callers in another process.
 *
 * <p>The callers send a write every {@link #GAP} without waiting for earlier ones, so a write that is lost with the
 * leader delays no other. If the newest write fails, they send the next one immediately. Only writes sent after the
 * kill count, because the old leader's last responses may still be in flight.
 */
final class Outage {
    /** The interval between writes. */
    static final Duration GAP = Duration.ofMillis(5);

    /** The time after which the cluster is considered not to have recovered. */
    static final Duration LIMIT = Duration.ofSeconds(30);

    private static final Duration BEFORE_KILL = Duration.ofMillis(200);

    private final Supplier<CompletableFuture<?>> write;
    private final Waiter waiter;

    /** Creates a measurement that calls {@code write} to send each write. */
    Outage(Supplier<CompletableFuture<?>> write, Waiter waiter) {
        this.write = write;
        this.waiter = waiter;
    }

    /**
     * Kills the leader while writing, and returns the nanoseconds from just before the kill to the next acknowledgment.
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
