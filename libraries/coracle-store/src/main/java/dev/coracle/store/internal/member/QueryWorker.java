package dev.coracle.store.internal.member;

import dev.coracle.RaftException;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Clock;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.StoreExceptionFactory;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.model.StoreState;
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
 * Runs a member's pending queries of one kind, on their own worker thread and with their own limits. Every query
 * completes by its deadline, even if its steps throw. Thread-safe.
 */
final class QueryWorker {
    /** New queries are refused once this many tasks are queued for the worker. */
    static final int MAX_QUEUED = 16_384;

    private final String kind;
    private final int maxPlaces;
    private final World.Worker worker;
    private final KeyChangeWaiters waiters;
    private final Clock clock;
    private final long originNanos;
    private final AtomicInteger queued = new AtomicInteger();

    /**
     * The pending queries, ordered by deadline. This field and those below are guarded by {@code this}. No code outside
     * this class is called while that lock is held.
     */
    private final NavigableSet<PendingQuery> byDeadline =
            orderedBy(Comparator.comparingLong(answer -> answer.deadlineNanos));

    /** The queries that are waiting for a key change, ordered by the time when they stop waiting. */
    private final NavigableSet<PendingQuery> byWaitEnd =
            orderedBy(Comparator.comparingLong(answer -> answer.waitEndNanos));

    private long nextNumber;
    private int takenPlaces;
    private boolean closed;

    /**
     * Creates a query worker and its thread.
     *
     * @param kind a plural noun for the queries, used in the thread's name and in error messages
     */
    QueryWorker(String kind, int maxPlaces, World.Threads threads, KeyChangeWaiters waiters, Clock clock) {
        this.kind = kind;
        this.maxPlaces = maxPlaces;
        this.waiters = waiters;
        this.clock = clock;
        worker = threads.worker("coracle-store-" + kind);
        originNanos = clock.nanoTime();
    }

    private static NavigableSet<PendingQuery> orderedBy(Comparator<PendingQuery> time) {
        return new TreeSet<>(time.thenComparingLong(answer -> answer.number));
    }

    /** Returns the time relative to {@link #originNanos}, so that times can be compared without overflow. */
    private long now() {
        return clock.nanoTime() - originNanos;
    }

    /**
     * Starts a query on the worker thread. The caller can abort the query by canceling the returned future.
     *
     * @param places how much the query counts toward the limit on waiting queries while it waits for a key change
     */
    CompletableFuture<StoreResponse> begin(Duration timeLeft, int places, Consumer<PendingQuery> work) {
        if (queued.get() >= MAX_QUEUED) {
            return CompletableFuture.completedFuture(StoreResponse.Refused.of(overload(MAX_QUEUED, "are queued")));
        }
        PendingQuery answer;
        synchronized (this) {
            if (closed) {
                return CompletableFuture.failedFuture(StoreExceptionFactory.stopped());
            }
            answer = new PendingQuery(nextNumber++, timeLeft, places);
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

    /**
     * Returns the response for a query that threw an {@link Error}. The error may be temporary, so the response is an
     * {@code OVERLOADED} refusal, which clients retry.
     */
    static StoreResponse failedWith(Error error) {
        return new StoreResponse.Refused(
                StoreException.Kind.OVERLOADED, "the member could not answer: " + error + "; try again");
    }

    /**
     * Handles timeouts: wakes the queries that have waited long enough for a key change, and fails those whose deadline
     * has passed. If this method throws, the next call continues the work.
     */
    void expire() {
        long nowNanos = now();
        for (PendingQuery answer = first(byWaitEnd); answer != null && answer.waitEndNanos <= nowNanos; ) {
            KeyChangeWaiters.Wait wait;
            synchronized (this) {
                byWaitEnd.remove(answer);
                wait = answer.wait;
            }
            if (wait != null) {
                waiters.expire(wait);
            }
            answer = first(byWaitEnd);
        }
        for (PendingQuery answer = first(byDeadline); answer != null && answer.deadlineNanos <= nowNanos; ) {
            answer.fail(StoreExceptionFactory.retryable(
                    RaftException.Kind.TIMED_OUT,
                    "the member did not start the read in time; it is overloaded with reads"));
            answer = first(byDeadline);
        }
    }

    private synchronized @Nullable PendingQuery first(NavigableSet<PendingQuery> answers) {
        return answers.isEmpty() ? null : answers.first();
    }

    void close() {
        synchronized (this) {
            closed = true;
        }
        worker.close();
        for (PendingQuery answer = first(byDeadline); answer != null; answer = first(byDeadline)) {
            answer.fail(StoreExceptionFactory.stopped());
        }
    }

    /** A pending query and its future reply. */
    final class PendingQuery {
        private final CompletableFuture<StoreResponse> future = new CompletableFuture<>();
        private final long number;
        private final long deadlineNanos;

        /**
         * The time at which the query stops waiting for a change. The rest of its timeout is left for delivering the
         * reply.
         */
        private final long waitEndNanos;

        private final int places;

        /**
         * The query's current wait for a key change, or null. While it is set, the query counts toward the limit on
         * waiting queries. Guarded by the enclosing worker.
         */
        private KeyChangeWaiters.@Nullable Wait wait;

        private PendingQuery(long number, Duration timeLeft, int places) {
            this.number = number;
            this.places = places;
            deadlineNanos = now() + timeLeft.toNanos();
            waitEndNanos = deadlineNanos - timeLeft.toNanos() / 2;
        }

        void complete(StoreResponse reply) {
            try {
                release();
            } finally {
                future.complete(reply);
            }
        }

        private void fail(Throwable failure) {
            future.completeExceptionally(failure);
            // Completing the future normally calls release() through a callback, but an Error may have prevented that.
            // Calling release() twice is harmless.
            release();
        }

        private void release() {
            KeyChangeWaiters.Wait last;
            synchronized (QueryWorker.this) {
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
                // Ignore the error, and let the query time out. The caller may be the state machine's thread.
                // Rethrowing would stop that thread, and failing the query here would make that thread do the work of
                // encoding the response.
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
                complete(StoreResponse.Refused.of(refusal));
            } catch (RuntimeException failure) {
                fail(failure);
            } catch (Error error) {
                complete(failedWith(error));
            }
        }

        /**
         * Registers this query to wait for a change in the given key ranges. If the query has no waiting time left,
         * completes it with the response {@code nothingYet} instead. Must be called on the worker thread.
         *
         * @return false if nothing was done, because the store has changed since the state {@code seen}
         * @throws StoreException if the limit on waiting queries has been reached
         */
        boolean maybeWait(
                StoreState seen, List<Span> spans, StoreResponse nothingYet, KeyChangeWaiters.Listener again) {
            if (now() >= waitEndNanos) {
                complete(nothingYet);
                return true;
            }
            synchronized (QueryWorker.this) {
                if (wait == null && takenPlaces + places > maxPlaces) {
                    throw overload(maxPlaces, "wait");
                }
            }
            KeyChangeWaiters.Wait added =
                    waiters.maybeAdd(spans, seen, (state, quiet) -> execute(() -> again.onEnd(state, quiet)));
            if (added == null) {
                return false;
            }
            synchronized (QueryWorker.this) {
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
