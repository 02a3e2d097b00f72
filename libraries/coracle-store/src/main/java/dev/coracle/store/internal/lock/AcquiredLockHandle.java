package dev.coracle.store.internal.lock;

import dev.coracle.store.Compare;
import dev.coracle.store.Hold;
import dev.coracle.store.HoldLostException;
import dev.coracle.store.Span;
import dev.coracle.store.internal.client.StoreCallbackScheduler;
import dev.coracle.store.internal.client.StoreResultFuture;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Hold}, the handle of an acquired lock, for a key that has reached the front of the lock's queue.
 */
final class AcquiredLockHandle implements Hold {
    /**
     * The interval at which a pending unlock checks whether it has timed out. A single timer for the whole timeout is
     * not used, because it would keep this object in memory long after the release has finished.
     */
    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final String FOUND_DELETED = "its key was deleted, or its lease was revoked";

    private final LockQueueEntry claim;
    private final long token;
    private final StoreCallbackScheduler scheduler;
    private final Duration releaseTimeout;

    /**
     * Completes when this process no longer holds the lock. The value is the reason if the lock was lost, or empty if
     * the lock was released. If both happen, the first one determines the value.
     */
    private final CompletableFuture<Optional<String>> end = new CompletableFuture<>();

    /**
     * Completes with the reason if the lock is lost, even if the loss is discovered only during the release. It never
     * completes after a normal release.
     */
    private final CompletableFuture<String> loss = new CompletableFuture<>();

    /** The future that {@link #lost()} most recently returned. Guarded by {@code this}. */
    private @Nullable CompletableFuture<Hold> lost;

    private final AtomicBoolean closed = new AtomicBoolean();

    AcquiredLockHandle(
            LockAcquisition.Won won,
            StoreCallbackScheduler scheduler,
            Duration releaseTimeout,
            Runnable onEnd,
            Consumer<String> onLoss) {
        this.scheduler = scheduler;
        this.releaseTimeout = releaseTimeout;
        claim = won.claim();
        token = won.token();
        claim.lease.onHeld(claim, token);
        scheduler.whenDone(claim.lost, () -> end.complete(Optional.of(claim.lost.join())));
        // Ignore exceptions from onEnd and onLoss. These callbacks only update counters and write log messages, so they
        // need no retry.
        scheduler.whenDone(end, (reason, failure) -> onEnd.run(), thrown -> {});
        scheduler.whenDone(loss, (reason, failure) -> onLoss.accept(reason), thrown -> {});
        scheduler.whenDone(end, () -> end.join().ifPresent(loss::complete));
        scheduler.whenDone(claim.lost, this::noteDeletion);
    }

    @Override
    public long token() {
        return token;
    }

    @Override
    public boolean isValid() {
        return !end.isDone() && claim.lease.isValid();
    }

    @Override
    public synchronized CompletableFuture<Hold> lost() {
        if (end.getNow(Optional.empty()).isPresent()) {
            return CompletableFuture.completedFuture(this);
        }
        // Create a new future if the application has completed or canceled the previous one.
        if (lost == null || lost.isDone()) {
            StoreResultFuture<Hold> fresh = scheduler.newResult();
            onLoss(() -> fresh.adopt(CompletableFuture.completedFuture(this)));
            lost = fresh;
        }
        return lost;
    }

    /**
     * Runs an action when the lock is lost, on the thread that detects the loss. The action must be idempotent and must
     * not block.
     */
    void onLoss(Runnable action) {
        scheduler.whenDone(end, () -> end.join().ifPresent(reason -> action.run()));
    }

    @Override
    public Compare guard() {
        return Compare.createRevision(Span.of(claim.key), token);
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true) && !release()) {
            throw lostException();
        }
    }

    @Override
    public CompletableFuture<Void> closeAsync() {
        if (!closed.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Boolean> withdrawn = giveUp();
        if (end.join().isPresent()) {
            return CompletableFuture.failedFuture(lostException());
        }
        CompletableFuture<Void> outcome = new CompletableFuture<>();
        scheduler.whenDone(withinTimeout(withdrawn), () -> {
            var unused =
                    claim.wasFoundDeleted() ? outcome.completeExceptionally(lostException()) : outcome.complete(null);
        });
        return scheduler.forApplication(outcome);
    }

    /** Releases the lock, and waits for the cluster's confirmation. Returns false if the lock had already been lost. */
    boolean release() {
        CompletableFuture<Boolean> withdrawn = giveUp();
        boolean held = end.join().isEmpty();
        if (held) {
            var unused = scheduler.join(withinTimeout(withdrawn));
        }
        return held && !claim.wasFoundDeleted();
    }

    private void noteDeletion() {
        if (claim.wasFoundDeleted()) {
            loss.complete(FOUND_DELETED);
        }
    }

    /**
     * Marks the lock as no longer held, and then starts to delete its key from the store. Idempotent and non-blocking.
     */
    CompletableFuture<Boolean> giveUp() {
        CompletableFuture<Boolean> withdrawn;
        try {
            end.complete(claim.lease.isValid() ? Optional.empty() : Optional.of(claim.lease.lossReason()));
        } finally {
            end.complete(Optional.empty());
            withdrawn = claim.release();
        }
        return withdrawn;
    }

    private CompletableFuture<Boolean> withinTimeout(CompletableFuture<Boolean> withdrawn) {
        CompletableFuture<Boolean> done = withdrawn.copy();
        endAt(scheduler.nanoTime() + releaseTimeout.toNanos(), done);
        return done;
    }

    private void endAt(long deadlineNanos, CompletableFuture<Boolean> done) {
        long leftNanos = deadlineNanos - scheduler.nanoTime();
        if (leftNanos <= 0 || scheduler.isClosed()) {
            done.complete(false);
        } else if (!done.isDone()) {
            scheduler.schedule(() -> endAt(deadlineNanos, done), Math.min(leftNanos, STEP_NANOS));
        }
    }

    HoldLostException lostException() {
        return new HoldLostException(
                "the hold of " + LockAndMapKeyNaming.quote(claim.key) + " with token " + token + " is lost: "
                        + end.getNow(Optional.empty())
                                .orElse(claim.wasFoundDeleted() ? FOUND_DELETED : claim.lease.lossReason())
                        + ". Another process may have had it meanwhile");
    }

    @Override
    public String toString() {
        return "hold of " + LockAndMapKeyNaming.quote(claim.key) + " with token " + token;
    }
}
