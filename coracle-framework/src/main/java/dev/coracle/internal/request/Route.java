package dev.coracle.internal.request;

import dev.coracle.node.Failure;
import java.util.List;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The way of requests to the leader, and the place where those wait that are tried again later. Any thread may call. */
public abstract class Route {
    /** By their numbers, so that they are woken in the order in which they began. */
    private final ConcurrentSkipListMap<Long, Attempt<?>> parked = new ConcurrentSkipListMap<>();

    private final AtomicLong attempts = new AtomicLong();
    private final OverrunWatchdog overruns = new OverrunWatchdog(this);

    public abstract long nanoTime();

    /** How long the first try of an attempt takes that has several: long enough for another leader to be elected. */
    public abstract long firstTryNanos();

    /** Runs a task that does not block after a while. A member that stops runs it early; a closed client drops it. */
    public abstract void schedule(Runnable task, long delayNanos);

    /** Tells whether this end of the route has stopped. */
    public abstract boolean hasStopped();

    /** Why nothing can be done yet, or any more. */
    public abstract Failure notRunning();

    /** Tells whether another member is known to lead. */
    public abstract boolean knowsLeader(long expected);

    /**
     * Tries once. Does not block; the attempt is answered exactly once.
     *
     * @param leftNanos how long the try may take
     */
    public abstract <T extends @Nullable Object> void send(Attempt<T> attempt, long leftNanos);

    public final OverrunWatchdog overruns() {
        return overruns;
    }

    /** A number for an attempt, greater than those before. */
    final long nextAttempt() {
        return attempts.incrementAndGet();
    }

    /** Keeps an attempt for a while, or until there is another leader. */
    final void park(Attempt<?> attempt, long pauseNanos) {
        parked.put(attempt.number(), attempt);
        // Only now: an earlier timer that woke it before the entry was there would leave that entry behind.
        attempt.markParked();
        schedule(attempt::wake, pauseNanos);
        if (hasStopped()) {
            // The worker may have ended, and those that were parked have been answered, before this one was.
            attempt.stop(notRunning());
        }
    }

    final void unpark(Attempt<?> attempt) {
        parked.remove(attempt.number());
    }

    /** Tries all that wait, at once. */
    public final void wakeAll() {
        List.copyOf(parked.values()).forEach(Attempt::wake);
    }

    /** All that wait, the oldest first. */
    public final List<Attempt<?>> parked() {
        return List.copyOf(parked.values());
    }

    /** Fails the attempts that wait for a retry, after this end of the route has stopped. */
    public final void stopParked() {
        parked().forEach(attempt -> attempt.stop(notRunning()));
    }
}
