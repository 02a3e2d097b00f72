package dev.coracle.internal.effects.leader;

import dev.coracle.internal.base.MemberLogger;
import dev.coracle.internal.base.ReplyCallbacks;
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
 * Limits the entries that a leader has proposed but not yet applied. An entry's effects are unknown until it is
 * applied, so a burst of small commands could otherwise pass the {@link EffectMemoryLimits} and then fill every member's heap.
 * Further requests wait in order, and check the limits when they leave the queue. The callers' own budgets bound the
 * queue. Thread-safe.
 */
public final class ProposalThrottle {
    /** The entries in flight may add at most one part in this many of a limit, as estimated from the recent growth. */
    private static final int PARTS_OF_LIMIT = 4;
    /**
     * The growth that is assumed for each entry even after a long time without effects, unless the window would fall
     * below {@code MIN_WINDOW_OF_SMALL_ENTRIES}.
     */
    private static final long SURPRISE_BYTES = 16 << 10;

    private static final int MIN_WINDOW_OF_SMALL_ENTRIES = 32;
    private static final int FIRST_WINDOW = 4;
    /** Each applied entry lowers the estimated growth per entry by one part in this many. */
    private static final int DECAY = 256;

    private static final Failure LATE = ReplyCallbacks.failure(
            Failure.Kind.OVERLOADED,
            "the leader has not applied the earlier commands in time, and limits how many may have effects at once");

    /**
     * The failure for a request whose proposal threw an error. It is preallocated, because the heap may be full when it
     * is needed.
     */
    private static final Failure STEP_FAILED =
            ReplyCallbacks.failure(Failure.Kind.UNKNOWN, "proposing has failed with an error; see the leader's log");

    private record Waiting(long deadlineNanos, Reply<@Nullable Object> reply, Consumer<Reply<@Nullable Object>> step) {}

    private final EffectMemoryLimits limits;
    private final EffectProposer proposals;
    private final EffectThread worker;
    private final MemberLogger log;

    // Guarded by this.
    private final Deque<Waiting> waiting = new ArrayDeque<>();
    private int inFlight;

    /**
     * The number of entries in {@link #inFlight} whose outcome is unknown. They may still be applied, so they keep
     * their place in the window.
     */
    private int inDoubt;

    private boolean barrierIsOpen;

    /** The number of applied entries, by which the window opens gradually while the growth is still unknown. */
    private long applied;

    /** The largest number of bytes that a recent entry has added to the effects. */
    private double growthBytes;

    /**
     * Whether a thread is running the queued requests. Only one thread does so at a time, which preserves their order.
     */
    private boolean draining;

    private boolean expiryIsDue;

    private volatile boolean used;

    public ProposalThrottle(
            EffectMemoryLimits limits, EffectProposer proposals, EffectThread worker, MemberLogger log) {
        this.limits = limits;
        this.proposals = proposals;
        this.worker = worker;
        this.log = log;
    }

    /**
     * Returns whether any request has been submitted. From then on, a command that bypasses the pacer could overtake
     * another.
     */
    boolean isUsed() {
        return used;
    }

    /** Records the bytes that a command or an idempotency key has just added to the effects. */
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
     * Runs {@code step} when the window has space for an entry. The step must complete the reply that it is given,
     * which in turn completes {@code reply}.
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
     * Fails a request whose step threw. Never throws itself, because the step may belong to another caller, and the
     * queued requests must continue.
     */
    private void failStep(Reply<?> turn, Throwable cause) {
        try {
            turn.failed(STEP_FAILED);
            log.error("proposing an entry has failed", cause);
        } catch (RuntimeException | Error again) {
            // The heap is still full.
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

    /** Logs a barrier if requests are waiting for places that entries with an unknown outcome occupy. */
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
            proposals.barrier(ReplyCallbacks.of(index -> onBarrier(covered, null), failure -> onBarrier(0, failure)));
        } catch (RuntimeException | Error e) {
            // Clear the flag, so that the next request retries the barrier.
            synchronized (this) {
                barrierIsOpen = false;
            }
            throw e;
        }
    }

    /**
     * Frees the places of the entries with an unknown outcome that preceded a barrier, since each of them is now either
     * applied or lost. If the barrier was refused, for example after a loss of leadership, the waiting requests fail
     * for the same reason.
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

    /** The reply of one entry in flight. It frees the entry's place in the window when the outcome is known. */
    private final class Turn<T extends @Nullable Object> implements Reply<T> {
        private final Reply<T> reply;

        /** Guarded by the pacer. */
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
