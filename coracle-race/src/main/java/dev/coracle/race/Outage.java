package dev.coracle.race;

import dev.coracle.benchmarks.Waiter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The time from the death of a leader to the next acknowledged write, as callers see it that outlive the leader.
 *
 * <p>They send a write every {@link #GAP} without waiting for earlier ones, so a write that is lost with the leader holds up
 * no other. When the newest write fails they send the next at once. Only writes that were sent after the kill count: the old
 * leader's last answers may still be on their way.
 */
final class Outage {
    /** From one write to the next. */
    static final Duration GAP = Duration.ofMillis(5);

    /** After so long the cluster counts as lost. */
    static final Duration LIMIT = Duration.ofSeconds(30);

    private static final Duration BEFORE_KILL = Duration.ofMillis(200);

    private final Supplier<CompletableFuture<?>> write;
    private final Waiter waiter;

    /** @param write sends one write */
    Outage(Supplier<CompletableFuture<?>> write, Waiter waiter) {
        this.write = write;
        this.waiter = waiter;
    }

    /**
     * Kills the leader under this load, and returns the nanoseconds from just before that to the acknowledgement.
     *
     * @throws IllegalStateException if none comes within {@link #LIMIT}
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
