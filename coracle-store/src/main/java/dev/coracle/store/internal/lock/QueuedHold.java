package dev.coracle.store.internal.lock;

import dev.coracle.store.Compare;
import dev.coracle.store.Hold;
import dev.coracle.store.HoldLostException;
import dev.coracle.store.Span;
import dev.coracle.store.internal.client.ApplicationFuture;
import dev.coracle.store.internal.client.Scheduler;
import dev.coracle.store.internal.model.Names;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link Hold}: a claim that is first in its queue. */
final class QueuedHold implements Hold {
    /** The timer keeps a task in memory, so a release checks its deadline in steps. */
    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final String FOUND_DELETED = "its key was deleted, or its lease was revoked";

    private final Claim claim;
    private final long token;
    private final Scheduler scheduler;
    private final Duration releaseTimeout;

    /** How the hold has ended: with the reason of its loss, or empty if it was released. The first end counts. */
    private final CompletableFuture<Optional<String>> end = new CompletableFuture<>();

    /** The reason of a loss, also of one that only the release has shown. It never completes otherwise. */
    private final CompletableFuture<String> loss = new CompletableFuture<>();

    /** What {@link #lost} gave last. Guarded by this. */
    private @Nullable CompletableFuture<Hold> lost;

    private final AtomicBoolean closed = new AtomicBoolean();

    QueuedHold(
            Acquisition.Won won,
            Scheduler scheduler,
            Duration releaseTimeout,
            Runnable onEnd,
            Consumer<String> onLoss) {
        this.scheduler = scheduler;
        this.releaseTimeout = releaseTimeout;
        claim = won.claim();
        token = won.token();
        claim.lease.onHeld(claim, token);
        scheduler.whenDone(claim.lost, () -> end.complete(Optional.of(claim.lost.join())));
        // These only count and log, and must not do so twice.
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
        // The application may have completed or cancelled the last one itself.
        if (lost == null || lost.isDone()) {
            ApplicationFuture<Hold> fresh = new ApplicationFuture<>(scheduler.callbacks());
            onLoss(() -> fresh.publish(CompletableFuture.completedFuture(this)));
            lost = fresh;
        }
        return lost;
    }

    /** Runs an action that neither blocks nor does harm twice, on the thread that notices the loss. */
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

    /** Gives the hold up, and waits for the cluster unless it was lost. Returns false if it was. */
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

    /** Ends the hold before its key is deleted. Does not block, and does no harm twice. */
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
        return new HoldLostException("the hold of " + Names.quote(claim.key) + " with token " + token + " is lost: "
                + end.getNow(Optional.empty())
                        .orElse(claim.wasFoundDeleted() ? FOUND_DELETED : claim.lease.lossReason())
                + ". Another process may have had it meanwhile");
    }

    @Override
    public String toString() {
        return "hold of " + Names.quote(claim.key) + " with token " + token;
    }
}
