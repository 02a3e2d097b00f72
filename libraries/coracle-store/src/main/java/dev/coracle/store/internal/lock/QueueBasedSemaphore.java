package dev.coracle.store.internal.lock;

import dev.coracle.store.FencedSemaphore;
import dev.coracle.store.Hold;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Implements {@link FencedSemaphore} with a queue of store keys, one per holder or waiter. */
final class QueueBasedSemaphore implements FencedSemaphore {
    private final LockManager.AcquisitionQueue contest;
    private final SemaphoreGrantPolicy permits;

    QueueBasedSemaphore(LockManager.AcquisitionQueue contest, SemaphoreGrantPolicy permits) {
        this.contest = contest;
        this.permits = permits;
    }

    @Override
    public Hold acquire() throws InterruptedException {
        return contest.enter(SemaphoreGrantPolicy.EXCHANGEABLE, LockAcquisition.FOREVER)
                .orElseThrow();
    }

    @Override
    public Optional<Hold> tryAcquire(Duration timeout) throws InterruptedException {
        return contest.enter(SemaphoreGrantPolicy.EXCHANGEABLE, LockManager.nanosOf(timeout))
                .map(Hold.class::cast);
    }

    @Override
    public CompletableFuture<Hold> acquireAsync() {
        return contest.enterAsync(SemaphoreGrantPolicy.EXCHANGEABLE);
    }

    @Override
    public CompletableFuture<Optional<Hold>> tryAcquireAsync(Duration timeout) {
        return contest.enterAsync(SemaphoreGrantPolicy.EXCHANGEABLE, timeout);
    }

    @Override
    public int availablePermits() {
        return permits.available();
    }

    @Override
    public String toString() {
        return "the semaphore " + LockAndMapKeyNaming.quote(contest.queue.key());
    }
}
