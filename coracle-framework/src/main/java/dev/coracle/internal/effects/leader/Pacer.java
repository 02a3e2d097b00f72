package dev.coracle.internal.effects.leader;

import dev.coracle.internal.base.MemberLog;
import dev.coracle.internal.base.Replies;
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
 * Bounds the entries that a leader has proposed and not yet applied. Their effects are unknown until then, so a burst of small
 * commands would pass the {@link Limits} and then fill the heap of every member. The others wait in their order, and check the limits
 * when their turn comes. Their number is bounded by their callers' budgets. Thread-safe.
 */
public final class Pacer {
    /** By the recent growth, the entries in flight may add this part of a limit. */
    private static final int PARTS_OF_LIMIT = 4;
    /** What each entry is taken to add even after a long time without effects, unless that leaves fewer than the next number. */
    private static final long SURPRISE_BYTES = 16 << 10;

    private static final int MIN_WINDOW_OF_SMALL_ENTRIES = 32;
    private static final int FIRST_WINDOW = 4;
    /** Each applied entry lowers the estimate of the growth by this part. */
    private static final int DECAY = 256;

    private static final Failure LATE = Replies.failure(
            Failure.Kind.OVERLOADED,
            "the leader has not applied the earlier commands in time, and limits how many may have effects at once");

    /** Created in advance, since it is needed when the heap is full. */
    private static final Failure STEP_FAILED =
            Replies.failure(Failure.Kind.UNKNOWN, "proposing has failed with an error; see the leader's log");

    private record Waiting(long deadlineNanos, Reply<@Nullable Object> reply, Consumer<Reply<@Nullable Object>> step) {}

    private final Limits limits;
    private final Proposals proposals;
    private final EffectThread worker;
    private final MemberLog log;

    // Guarded by this.
    private final Deque<Waiting> waiting = new ArrayDeque<>();
    private int inFlight;

    /** Those of {@link #inFlight} that have ended with an unknown outcome. Their entries may be applied later, so they still count. */
    private int inDoubt;

    private boolean barrierIsOpen;

    /** Lets the window open gradually while nothing is known about the growth. */
    private long applied;

    /** The most that a recent entry has added to the effects. */
    private double growthBytes;

    /** Whether a thread is running steps. Only one does, which keeps their order. */
    private boolean draining;

    private boolean expiryIsDue;

    private volatile boolean used;

    public Pacer(Limits limits, Proposals proposals, EffectThread worker, MemberLog log) {
        this.limits = limits;
        this.proposals = proposals;
        this.worker = worker;
        this.log = log;
    }

    /** Once this is true, a command that goes past the pacer could overtake another. */
    boolean isUsed() {
        return used;
    }

    /** Takes what a command or a key has just added to the effects. */
    public synchronized void onGrowth(long bytes) {
        growthBytes = Math.max(growthBytes, (double) bytes);
    }

    /** How many entries may be in flight; at least 1. */
    synchronized long window() {
        long limitBytes = limits.lowestLimitBytes();
        long byGrowth = (long) (limitBytes / (PARTS_OF_LIMIT * Math.max(1, growthBytes)));
        long bySurprise = Math.max(MIN_WINDOW_OF_SMALL_ENTRIES, limitBytes / SURPRISE_BYTES);
        return Math.max(1, Math.min(Math.min(byGrowth, bySurprise), FIRST_WINDOW + applied));
    }

    /** Runs {@code step} when there is room for an entry. The step must end the reply that it gets, which ends {@code reply}. */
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

    /** Never throws: it may be another caller's step, and those behind it must go on. */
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

    /** Logs a barrier if requests wait for the places of entries in doubt. */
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
            proposals.barrier(Replies.of(index -> onBarrier(covered, null), failure -> onBarrier(0, failure)));
        } catch (RuntimeException | Error e) {
            // The next request tries again.
            synchronized (this) {
                barrierIsOpen = false;
            }
            throw e;
        }
    }

    /**
     * Frees the places of the entries in doubt that came before a barrier, since each of them is now applied or lost. If the
     * barrier was refused, as when this member no longer leads, the waiting requests get that answer too.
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

    /** Frees its place in the window when it ends with a certain outcome. */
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
            synchronized (Pacer.this) {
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
