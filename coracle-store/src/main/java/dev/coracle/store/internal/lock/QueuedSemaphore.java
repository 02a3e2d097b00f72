package dev.coracle.store.internal.lock;

import dev.coracle.store.FencedSemaphore;
import dev.coracle.store.Hold;
import dev.coracle.store.internal.model.KeyNames;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Implements {@link FencedSemaphore} as a queue of keys. */
final class QueuedSemaphore implements FencedSemaphore {
    private final LockManager.AcquisitionQueue contest;
    private final SemaphoreAdmissionRule permits;

    QueuedSemaphore(LockManager.AcquisitionQueue contest, SemaphoreAdmissionRule permits) {
        this.contest = contest;
        this.permits = permits;
    }

    @Override
    public Hold acquire() throws InterruptedException {
        return contest.enter(SemaphoreAdmissionRule.EXCHANGEABLE, LockAcquisition.FOREVER)
                .orElseThrow();
    }

    @Override
    public Optional<Hold> tryAcquire(Duration timeout) throws InterruptedException {
        return contest.enter(SemaphoreAdmissionRule.EXCHANGEABLE, LockManager.nanosOf(timeout))
                .map(Hold.class::cast);
    }

    @Override
    public CompletableFuture<Hold> acquireAsync() {
        return contest.enterAsync(SemaphoreAdmissionRule.EXCHANGEABLE);
    }

    @Override
    public CompletableFuture<Optional<Hold>> tryAcquireAsync(Duration timeout) {
        return contest.enterAsync(SemaphoreAdmissionRule.EXCHANGEABLE, timeout);
    }

    @Override
    public int availablePermits() {
        return permits.available();
    }

    @Override
    public String toString() {
        return "the semaphore " + KeyNames.quote(contest.queue.key());
    }
}
