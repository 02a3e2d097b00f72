package dev.coracle.internal.requests.retry;

import dev.coracle.node.Failure;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Delivers requests to the leader, and holds ("parks") the requests that are waiting for a retry. Thread-safe. */
public abstract class LeaderRequestRouter {
    /** Completes when the router of a client is closed. */
    public final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    /** The objects that all clients of this router share. A {@code HostClient} creates many clients for one router. */
    public final Map<Object, Object> attachments = new ConcurrentHashMap<>();

    private final RequestRetryQueue parked;

    // Leaking "this" is safe, because the watchdog's constructor only stores the reference.
    @SuppressWarnings("this-escape")
    private final RequestDeadlineWatchdog watchdog = new RequestDeadlineWatchdog(this);

    protected LeaderRequestRouter(RequestRetryQueue parked) {
        this.parked = parked;
    }

    public abstract long nanoTime();

    /**
     * Returns the timeout of a request's first attempt. It applies only to requests that have a per-attempt timeout in
     * addition to their overall deadline. The timeout is long enough for a new leader to be elected.
     */
    public abstract long firstTryNanos();

    /**
     * Runs a task after a delay. The task must not block. If a member stops, its pending tasks run immediately, whereas
     * a client discards them when it is closed.
     */
    public abstract void schedule(Runnable task, long delayNanos);

    /** Returns whether the member or client that owns this router has stopped. */
    public abstract boolean hasStopped();

    /** Returns the failure for a request that is submitted before startup or after shutdown. */
    public abstract Failure notRunning();

    /** Returns whether the given ID is that of the known leader, and that leader is a remote member. */
    public abstract boolean knowsLeader(long expected);

    /**
     * Sends one attempt of a request. Does not block, and reports the attempt's outcome to {@code attempt} exactly
     * once.
     *
     * @param leftNanos the timeout of this attempt
     */
    public abstract <T extends @Nullable Object> void send(RetryingRequest<T> attempt, long leftNanos);

    /** Returns a router whose queries may be served by any member. */
    public LeaderRequestRouter forStaleQueries() {
        return this;
    }

    public final RequestDeadlineWatchdog overruns() {
        return watchdog;
    }

    public final RequestRetryQueue parked() {
        return parked;
    }

    final long nextAttempt() {
        return parked.nextNumber();
    }

    /** Schedules a retry after a delay. The retry happens earlier if the leader changes. */
    final void park(RetryingRequest<?> attempt, long delayNanos) {
        parked.add(attempt);
        // Add the request to the retry queue before marking it as waiting. In the opposite order, a timer from an
        // earlier retry could wake the request in between, and the request would then stay in the queue forever.
        attempt.markParked();
        schedule(attempt::wake, delayNanos);
        if (hasStopped()) {
            // The member or client has stopped. Its shutdown fails all waiting requests, but may have done so before
            // this request was added, so fail this one here.
            attempt.stop(notRunning());
        }
    }

    final void unpark(RetryingRequest<?> attempt) {
        parked.remove(attempt);
    }
}
