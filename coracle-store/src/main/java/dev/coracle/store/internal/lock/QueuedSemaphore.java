package dev.coracle.store.internal.lock;

import dev.coracle.store.FencedSemaphore;
import dev.coracle.store.Hold;
import dev.coracle.store.internal.model.Names;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Implements {@link FencedSemaphore} as a queue of keys. */
final class QueuedSemaphore implements FencedSemaphore {
    private final Locks.Contest contest;
    private final Permits permits;

    QueuedSemaphore(Locks.Contest contest, Permits permits) {
        this.contest = contest;
        this.permits = permits;
    }

    @Override
    public Hold acquire() throws InterruptedException {
        return contest.enter(Permits.EXCHANGEABLE, Acquisition.FOREVER).orElseThrow();
    }

    @Override
    public Optional<Hold> tryAcquire(Duration timeout) throws InterruptedException {
        return contest.enter(Permits.EXCHANGEABLE, Locks.nanosOf(timeout)).map(Hold.class::cast);
    }

    @Override
    public CompletableFuture<Hold> acquireAsync() {
        return contest.enterAsync(Permits.EXCHANGEABLE);
    }

    @Override
    public CompletableFuture<Optional<Hold>> tryAcquireAsync(Duration timeout) {
        return contest.enterAsync(Permits.EXCHANGEABLE, timeout);
    }

    @Override
    public int availablePermits() {
        return permits.available();
    }

    @Override
    public String toString() {
        return "the semaphore " + Names.quote(contest.queue.key());
    }
}
