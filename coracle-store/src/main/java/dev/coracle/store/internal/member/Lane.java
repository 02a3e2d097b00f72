package dev.coracle.store.internal.member;

import dev.coracle.RaftException;
import dev.coracle.World;
import dev.coracle.node.Clock;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.Failures;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.State;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The unanswered questions of one kind on a member, with a thread and limits of their own. Every answer ends by its deadline,
 * whatever its steps throw. Thread-safe.
 */
final class Lane {
    /** A new question is refused while so many steps are queued for the worker. */
    static final int MAX_QUEUED = 16_384;

    private final String kind;
    private final int maxPlaces;
    private final World.Worker worker;
    private final Waiters waiters;
    private final Clock clock;
    private final long originNanos;
    private final AtomicInteger queued = new AtomicInteger();

    /** The answers that are owed. Guarded by this, like the fields below; nothing else is called with that lock. */
    private final NavigableSet<Answer> byDeadline = orderedBy(Comparator.comparingLong(answer -> answer.deadlineNanos));

    /** Those of them that have waited, until the time for waiting is up. */
    private final NavigableSet<Answer> byWaitEnd = orderedBy(Comparator.comparingLong(answer -> answer.waitEndNanos));

    private long nextNumber;
    private int takenPlaces;
    private boolean closed;

    /** @param kind what the questions are, in the plural */
    Lane(String kind, int maxPlaces, World.Threads threads, Waiters waiters, Clock clock) {
        this.kind = kind;
        this.maxPlaces = maxPlaces;
        this.waiters = waiters;
        this.clock = clock;
        worker = threads.worker("coracle-store-" + kind);
        originNanos = clock.nanoTime();
    }

    private static NavigableSet<Answer> orderedBy(Comparator<Answer> time) {
        return new TreeSet<>(time.thenComparingLong(answer -> answer.number));
    }

    /** Times count from {@link #originNanos}, so that they can be compared directly. */
    private long now() {
        return clock.nanoTime() - originNanos;
    }

    /**
     * Has the worker answer a question. Canceling the future frees its places.
     *
     * @param places how many it takes if it waits
     */
    CompletableFuture<Reply> begin(Duration timeLeft, int places, Consumer<Answer> work) {
        if (queued.get() >= MAX_QUEUED) {
            return CompletableFuture.completedFuture(Reply.Refused.of(overload(MAX_QUEUED, "are queued")));
        }
        Answer answer;
        synchronized (this) {
            if (closed) {
                return CompletableFuture.failedFuture(Failures.stopped());
            }
            answer = new Answer(nextNumber++, timeLeft, places);
            byDeadline.add(answer);
        }
        var unused = answer.future.whenComplete((reply, failure) -> answer.release());
        answer.execute(() -> work.accept(answer));
        return answer.future;
    }

    private StoreException overload(int limit, String what) {
        return new StoreException(
                StoreException.Kind.OVERLOADED,
                limit + " " + kind + " " + what + " on this member, which is the limit; try again");
    }

    /** The reply to a question that has met an {@link Error}, which may pass. Clients take a failed answer for final. */
    static Reply failedWith(Error error) {
        return new Reply.Refused(
                StoreException.Kind.OVERLOADED, "the member could not answer: " + error + "; try again");
    }

    /** Ends the waits and the answers whose time is up. If this throws, the next call goes on. */
    void expire() {
        long nowNanos = now();
        for (Answer answer = first(byWaitEnd); answer != null && answer.waitEndNanos <= nowNanos; ) {
            Waiters.Wait wait;
            synchronized (this) {
                byWaitEnd.remove(answer);
                wait = answer.wait;
            }
            if (wait != null) {
                waiters.expire(wait);
            }
            answer = first(byWaitEnd);
        }
        for (Answer answer = first(byDeadline); answer != null && answer.deadlineNanos <= nowNanos; ) {
            answer.fail(Failures.retryable(
                    RaftException.Kind.TIMED_OUT, "the member did not get to the read in time; others read too much"));
            answer = first(byDeadline);
        }
    }

    private synchronized @Nullable Answer first(NavigableSet<Answer> answers) {
        return answers.isEmpty() ? null : answers.first();
    }

    void close() {
        synchronized (this) {
            closed = true;
        }
        worker.close();
        for (Answer answer = first(byDeadline); answer != null; answer = first(byDeadline)) {
            answer.fail(Failures.stopped());
        }
    }

    /** A reply in the making. */
    final class Answer {
        private final CompletableFuture<Reply> future = new CompletableFuture<>();
        private final long number;
        private final long deadlineNanos;

        /** When a wait ends. The rest of the time is for the reply's way back. */
        private final long waitEndNanos;

        private final int places;

        /** The latest wait. While there is one, the answer has its places. Guarded by the lane. */
        private Waiters.@Nullable Wait wait;

        private Answer(long number, Duration timeLeft, int places) {
            this.number = number;
            this.places = places;
            deadlineNanos = now() + timeLeft.toNanos();
            waitEndNanos = deadlineNanos - timeLeft.toNanos() / 2;
        }

        void complete(Reply reply) {
            try {
                release();
            } finally {
                future.complete(reply);
            }
        }

        private void fail(Throwable failure) {
            future.completeExceptionally(failure);
            // An error may have kept the future's own callback from doing this.
            release();
        }

        private void release() {
            Waiters.Wait last;
            synchronized (Lane.this) {
                last = wait;
                wait = null;
                takenPlaces -= last == null ? 0 : places;
                byWaitEnd.remove(this);
                byDeadline.remove(this);
            }
            if (last != null) {
                waiters.remove(last);
            }
        }

        private void execute(Runnable step) {
            queued.incrementAndGet();
            try {
                worker.execute(() -> run(step));
            } catch (Error error) {
                // This may be the applier, which must neither stop nor encode a reply. The deadline ends the answer.
                queued.decrementAndGet();
            }
        }

        private void run(Runnable step) {
            queued.decrementAndGet();
            try {
                if (!future.isDone()) {
                    step.run();
                }
            } catch (StoreException refusal) {
                complete(Reply.Refused.of(refusal));
            } catch (RuntimeException failure) {
                fail(failure);
            } catch (Error error) {
                complete(failedWith(error));
            }
        }

        /**
         * Waits for a change, or replies {@code nothingYet} if the time is up. Called on the worker, which alone takes places.
         *
         * @return false if the state is outdated
         * @throws StoreException if the lane has no place left
         */
        boolean maybeWait(State seen, List<Span> spans, Reply nothingYet, Waiters.Listener again) {
            if (now() >= waitEndNanos) {
                complete(nothingYet);
                return true;
            }
            synchronized (Lane.this) {
                if (wait == null && takenPlaces + places > maxPlaces) {
                    throw overload(maxPlaces, "wait");
                }
            }
            Waiters.Wait added =
                    waiters.maybeAdd(spans, seen, (state, quiet) -> execute(() -> again.onEnd(state, quiet)));
            if (added == null) {
                return false;
            }
            synchronized (Lane.this) {
                takenPlaces += wait == null ? places : 0;
                wait = added;
                byWaitEnd.add(this);
            }
            if (future.isDone()) {
                release();
            }
            return true;
        }
    }
}
