package dev.coracle.store.internal.client;

import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Resends an idempotent command at intervals until one copy gets a response. The framework itself never retries a
 * command that has no client session. A single copy could therefore keep waiting for an unresponsive leader long after
 * a new leader was elected.
 *
 * <p>If this process runs a member, it resends only after the term has changed or the latest copy has failed. Resending
 * at every interval would multiply the lease renewals just when the leader is slow.
 */
public final class IdempotentCommandResender {
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final StoreConnection cluster;
    private final StoreCallbackScheduler scheduler;
    private final Request.Command command;
    private final long deadlineNanos;
    private final CompletableFuture<StoreResponse> outcome = new CompletableFuture<>();

    /**
     * The response to the most recently sent copy of the command. No locking is needed, because the resender's
     * callbacks never run concurrently.
     */
    private CompletableFuture<?> latest = CompletableFuture.completedFuture(true);

    private long latestTerm;

    private IdempotentCommandResender(
            StoreConnection cluster, StoreCallbackScheduler scheduler, Request.Command command, Duration timeout) {
        this.cluster = cluster;
        this.scheduler = scheduler;
        this.command = command;
        deadlineNanos = scheduler.nanoTime() + timeout.toNanos();
    }

    /**
     * Sends the command repeatedly, and returns a future for the first reply. If the future fails, one of the copies
     * may still be applied, even if the exception says that the command had no effect.
     */
    public static CompletableFuture<StoreResponse> send(
            StoreConnection cluster, StoreCallbackScheduler scheduler, Request.Command command, Duration timeout) {
        IdempotentCommandResender resender = new IdempotentCommandResender(cluster, scheduler, command, timeout);
        resender.sendCopy();
        return resender.outcome;
    }

    private void sendCopy() {
        if (outcome.isDone()) {
            return;
        }
        Duration timeLeft = Duration.ofNanos(Math.max(1, deadlineNanos - scheduler.nanoTime()));
        boolean last = timeLeft.toNanos() <= INTERVAL_NANOS || scheduler.isClosed();
        long term = cluster.term();
        if (last || latest.isDone() || term == 0 || term != latestTerm) {
            CompletableFuture<StoreResponse> copy = cluster.propose(command, timeLeft);
            latest = copy;
            latestTerm = term;
            scheduler.whenAnswered(
                    copy,
                    deadlineNanos,
                    (reply, failure) -> onAnswer(reply, failure, last),
                    StoreCallbackScheduler.failing(outcome));
        }
        if (!last) {
            scheduler.schedule(this::sendCopy, INTERVAL_NANOS, StoreCallbackScheduler.failing(outcome));
        }
    }

    private void onAnswer(StoreResponse reply, @Nullable Throwable failure, boolean last) {
        if (failure == null) {
            outcome.complete(reply);
        } else if (last || !StoreExceptionFactory.isUnknown(failure)) {
            outcome.completeExceptionally(failure);
        }
    }
}
