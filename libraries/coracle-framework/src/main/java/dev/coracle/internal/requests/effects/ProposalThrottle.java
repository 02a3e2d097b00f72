package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of entries that a leader has proposed but not yet applied. Requests over the limit wait in a queue.
 * Thread-safe.
 *
 * <p>The memory that a command needs for its effects is unknown until the command is applied. Without this throttle, a
 * burst of small commands could all be admitted by the {@link EffectMemoryLimits}, and then fill every member's heap. A
 * queued request is checked against the memory limits when it leaves the queue.
 *
 * <p>The queue is bounded, because each caller limits its own pending requests.
 */
public final class ProposalThrottle {
    /**
     * The divisor that limits the memory of proposed but unapplied entries. Their estimated size may be at most the
     * lowest configured memory limit divided by this value.
     */
    private static final int PARTS_OF_LIMIT = 4;
    /**
     * The minimum memory that is assumed for each unapplied entry, even if recent entries have needed none. The memory
     * limit is divided by this value to cap the number of unapplied entries.
     */
    private static final long SURPRISE_BYTES = 16 << 10;

    private static final int MIN_WINDOW_OF_SMALL_ENTRIES = 32;
    private static final int FIRST_WINDOW = 4;
    /**
     * The decay of the estimated memory usage per entry. Each applied entry lowers the estimate by {@code 1 / DECAY} of
     * its value.
     */
    private static final int DECAY = 256;

    private static final Failure LATE = ReplyCallbackFactory.failure(
            Failure.Kind.OVERLOADED,
            "the leader has not applied the earlier commands in time, and limits how many may have effects concurrently");

    /**
     * The failure for a request whose proposal threw an error. It is preallocated, because the heap may be full when it
     * is needed.
     */
    private static final Failure STEP_FAILED = ReplyCallbackFactory.failure(
            Failure.Kind.UNKNOWN, "proposing has failed with an error; see the leader's log");

    private record Waiting(long deadlineNanos, Reply<@Nullable Object> reply, Consumer<Reply<@Nullable Object>> step) {}

    private final EffectMemoryLimits limits;
    private final EffectEntryProposer proposals;
    private final EffectThread worker;
    private final MemberLogger log;

    // The requests that are waiting to be proposed. Guarded by this.
    private final Deque<Waiting> waiting = new ArrayDeque<>();
    private int inFlight;

    /**
     * The number of proposals counted in {@link #inFlight} whose outcome is unknown. Their entries may still be
     * applied, so they keep counting toward the limit on unapplied entries.
     */
    private int inDoubt;

    private boolean barrierIsOpen;

    /**
     * The number of entries applied so far. The limit on unapplied entries starts low and rises with this count,
     * because the memory that an entry needs is unknown at first.
     */
    private long applied;

    /**
     * The largest number of bytes by which applying one recent entry has grown the stored events, messages, timers and
     * idempotency keys.
     */
    private double growthBytes;

    /**
     * Whether a thread is running the queued requests. Only one thread does so at a time, which preserves their order.
     */
    private boolean draining;

    private boolean expiryIsDue;

    private volatile boolean used;

    public ProposalThrottle(
            EffectMemoryLimits limits, EffectEntryProposer proposals, EffectThread worker, MemberLogger log) {
        this.limits = limits;
        this.proposals = proposals;
        this.worker = worker;
        this.log = log;
    }

    /**
     * Returns whether any request has been submitted to this throttle. From then on, all commands must pass through it,
     * because they could otherwise overtake a queued one.
     */
    boolean isUsed() {
        return used;
    }

    /**
     * Records the number of bytes by which the entry just applied has grown the stored events, messages, timers and
     * idempotency keys.
     */
    public synchronized void onGrowth(long bytes) {
        growthBytes = Math.max(growthBytes, (double) bytes);
    }

    /** Returns the maximum number of entries in flight, which is at least 1. */
    synchronized long window() {
        long limitBytes = limits.lowestLimitBytes();
        long byGrowth = (long) (limitBytes / (PARTS_OF_LIMIT * Math.max(1, growthBytes)));
        long bySurprise = Math.max(MIN_WINDOW_OF_SMALL_ENTRIES, limitBytes / SURPRISE_BYTES);
        return Math.max(1, Math.min(Math.min(byGrowth, bySurprise), FIRST_WINDOW + applied));
    }

    /**
     * Runs {@code step}, which proposes an entry, as soon as the limit on unapplied entries allows it. The step
     * receives a wrapper of {@code reply}, and must complete that wrapper.
     */
    void submit(long deadlineNanos, Reply<@Nullable Object> reply, Consumer<Reply<@Nullable Object>> step) {
        synchronized (this) {
            used = true;
            waiting.add(new Waiting(deadlineNanos, reply, step));
            if (draining) {
                return;
            }
            draining = true;
        }
        drain();
    }

    private void drain() {
        for (Waiting next = takeNext(); next != null; next = takeNext()) {
            Reply<@Nullable Object> turn = new Turn<@Nullable Object>(next.reply);
            try {
                next.step.accept(turn);
            } catch (RuntimeException | Error e) {
                failStep(turn, e);
            }
        }
        settleDoubts();
    }

    /**
     * Fails a request because the code that proposes its entry has thrown. This method never throws, because the
     * current thread may be running another caller's request, and must go on to run the remaining queued requests.
     */
    private void failStep(Reply<?> turn, Throwable cause) {
        try {
            turn.failed(STEP_FAILED);
            log.error("proposing an entry has failed", cause);
        } catch (RuntimeException | Error again) {
            // Ignore the error. Reporting the failure can itself fail if the heap is still full.
        }
    }

    private synchronized @Nullable Waiting takeNext() {
        if (!waiting.isEmpty() && inFlight < window()) {
            inFlight++;
            return waiting.remove();
        }
        draining = false;
        expireLater();
        return null;
    }

    /**
     * Proposes an empty entry (a barrier) if queued requests are blocked by earlier proposals whose outcome is unknown.
     * Once the barrier is applied, each earlier proposal has been either applied or lost, and no longer counts toward
     * the limit.
     */
    private void settleDoubts() {
        int covered;
        synchronized (this) {
            if (waiting.isEmpty() || inDoubt == 0 || barrierIsOpen) {
                return;
            }
            barrierIsOpen = true;
            covered = inDoubt;
        }
        try {
            proposals.barrier(
                    ReplyCallbackFactory.of(index -> onBarrier(covered, null), failure -> onBarrier(0, failure)));
        } catch (RuntimeException | Error e) {
            // The barrier entry was not proposed. Clear barrierIsOpen, so that the next request tries to propose it
            // again.
            synchronized (this) {
                barrierIsOpen = false;
            }
            throw e;
        }
    }

    /**
     * Handles the outcome of a barrier, which is an empty log entry. Once it is applied, each earlier entry has been
     * either applied or lost, and no longer counts toward the limit. If the barrier was refused, for example after a
     * loss of leadership, the queued requests fail with the same error.
     */
    private void onBarrier(int covered, @Nullable Failure failure) {
        boolean drains;
        synchronized (this) {
            barrierIsOpen = false;
            inDoubt -= covered;
            inFlight -= covered;
            drains = !draining;
            draining = true;
        }
        try {
            if (failure != null && failure.certainty() != Failure.Certainty.UNKNOWN) {
                failWaiting(request -> true, failure);
            }
        } finally {
            if (drains) {
                drain();
            }
        }
    }

    private void expireLater() {
        if (!waiting.isEmpty() && !expiryIsDue) {
            expiryIsDue = true;
            worker.schedule(this::expire, proposals.timing().tickNanos());
        }
    }

    private void expire() {
        long nowNanos = proposals.timing().nanoTime();
        failWaiting(request -> request.deadlineNanos - nowNanos <= 0, LATE);
        synchronized (this) {
            expiryIsDue = false;
            expireLater();
        }
    }

    private void failWaiting(Predicate<Waiting> which, Failure failure) {
        List<Waiting> failed = new ArrayList<>();
        synchronized (this) {
            waiting.removeIf(request -> which.test(request) && failed.add(request));
        }
        failed.forEach(request -> request.reply.failed(failure));
    }

    /**
     * Wraps the reply callback of one proposed entry. When the entry's outcome is known, this wrapper tells the
     * throttle that another entry may be proposed.
     */
    private final class Turn<T extends @Nullable Object> implements Reply<T> {
        private final Reply<T> reply;

        /** Whether this reply has been completed. Guarded by the enclosing throttle. */
        private boolean ended;

        Turn(Reply<T> reply) {
            this.reply = reply;
        }

        @Override
        public void done(T result) {
            end(null, () -> reply.done(result));
        }

        @Override
        public void done(T result, long index) {
            end(null, () -> reply.done(result, index));
        }

        @Override
        public void failed(Failure failure) {
            end(failure, () -> reply.failed(failure));
        }

        private void end(@Nullable Failure failure, Runnable answer) {
            boolean drains;
            synchronized (ProposalThrottle.this) {
                if (ended) {
                    return;
                }
                ended = true;
                if (failure != null && failure.certainty() == Failure.Certainty.UNKNOWN) {
                    inDoubt++;
                } else {
                    inFlight--;
                }
                if (failure == null) {
                    applied++;
                    growthBytes -= growthBytes / DECAY;
                }
                drains = !draining && !waiting.isEmpty();
                draining |= drains;
            }
            try {
                answer.run();
            } finally {
                if (drains) {
                    drain();
                }
            }
        }
    }
}
