package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.retry.RetryAndDeadlineScheduler;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Delays requests, in order, until the leader has logged and applied the entries that must precede them. Thread-safe.
 */
final class DeferredRequestQueue {
    /** An action that proposes the next log entry that must be applied before the delayed requests can proceed. */
    interface Step {
        void run(long deadlineNanos, Reply<@Nullable Object> reply);
    }

    private final EffectEntryProposer proposals;
    private final RetryAndDeadlineScheduler timer;
    private final String subject;
    private final BooleanSupplier isMet;
    private final Step step;

    /**
     * The requests that are waiting for the prerequisite entries to be applied, oldest first. Guarded by the queue
     * itself.
     */
    private final Deque<CompletableFuture<Optional<Failure>>> waiting = new ArrayDeque<>();

    /** Whether any delayed request is still queued, or is currently being resumed. */
    private volatile boolean running;

    /**
     * Creates a gate that delays requests until {@code isMet} returns true.
     *
     * @param subject the words that complete the error message "the leader has not ...", for example "begun the group's
     *     effects"
     */
    DeferredRequestQueue(
            EffectEntryProposer proposals,
            RetryAndDeadlineScheduler timer,
            String subject,
            BooleanSupplier isMet,
            Step step) {
        this.proposals = proposals;
        this.timer = timer;
        this.subject = subject;
        this.isMet = isMet;
        this.step = step;
    }

    /**
     * Returns whether a new request may proceed immediately. It may if the prerequisite entries have been applied and
     * no earlier request is still waiting.
     */
    boolean isDone() {
        return !running && isMet.getAsBoolean();
    }

    /**
     * Runs {@code next} once the prerequisite entries have been applied. If that fails or times out, fails
     * {@code reply} with an error that tells the caller that its request had no effect.
     */
    void await(long deadlineNanos, Reply<?> reply, Runnable next) {
        if (isDone()) {
            next.run();
            return;
        }
        CompletableFuture<Optional<Failure>> outcome = new CompletableFuture<>();
        var unused = outcome.thenAccept(failure -> failure.ifPresentOrElse(reply::failed, next));
        Failure late =
                ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, "the leader has not " + subject + " in time");
        long leftNanos = Math.max(0, deadlineNanos - proposals.timing().nanoTime());
        timer.schedule(
                () -> outcome.complete(Optional.of(late)),
                Math.min(leftNanos, 2 * proposals.timing().requestNanos()));
        boolean first;
        synchronized (waiting) {
            waiting.add(outcome);
            first = !running;
            running = true;
        }
        if (first && isMet.getAsBoolean()) {
            // The previous round has ended since the check above.
            release(Optional.empty());
        } else if (first) {
            runRound();
        }
    }

    /**
     * Waits until this member has applied all committed entries, and then proposes the missing prerequisite entries. If
     * this member's state machine is incompatible with the log, the member stops during the wait, before it has
     * proposed anything.
     */
    private void runRound() {
        long deadlineNanos = proposals.timing().requestDeadlineNanos();
        proposals.catchUp(deadlineNanos, goingOn(deadlineNanos));
    }

    private <T extends @Nullable Object> Reply<T> goingOn(long deadlineNanos) {
        return ReplyCallbackFactory.<T>of(
                done -> {
                    if (isMet.getAsBoolean()) {
                        release(Optional.empty());
                    } else {
                        step.run(deadlineNanos, this.<@Nullable Object>goingOn(deadlineNanos));
                    }
                },
                failure -> release(Optional.of(certain(failure))));
    }

    /**
     * Converts the failure of a prerequisite entry into the failure to report to the waiting requests. Even if the
     * entry's outcome is unknown, those requests have definitely failed, because they were never proposed.
     */
    private Failure certain(Failure failure) {
        return failure.certainty() == Failure.Certainty.UNKNOWN
                ? new Failure(
                        Failure.Kind.NO_LEADER,
                        failure.leader(),
                        "the leader has not " + subject + ": " + failure.text())
                : failure;
    }

    private void release(Optional<Failure> outcome) {
        while (true) {
            CompletableFuture<Optional<Failure>> request;
            synchronized (waiting) {
                request = waiting.poll();
                running = request != null;
            }
            if (request == null) {
                return;
            }
            request.complete(outcome);
        }
    }
}
