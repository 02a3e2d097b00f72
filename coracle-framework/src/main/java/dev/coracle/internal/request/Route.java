package dev.coracle.internal.request;

import dev.coracle.node.Failure;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Delivers attempts to the leader, and holds ("parks") those that await a retry. Thread-safe. */
public abstract class Route {
    private final ParkedAttempts parked;
    private final AtomicLong attempts = new AtomicLong();

    @SuppressWarnings("this-escape") // The watchdog's constructor only stores the route.
    private final OverrunWatchdog overruns = new OverrunWatchdog(this);

    protected Route(ParkedAttempts parked) {
        this.parked = parked;
    }

    public abstract long nanoTime();

    /** The initial timeout per try, for tasks that have one. Long enough to elect a new leader. */
    public abstract long firstTryNanos();

    /** Runs a non-blocking task after a delay. A stopping member runs it early; a closed client drops it. */
    public abstract void schedule(Runnable task, long delayNanos);

    /** Whether the member or client that owns this route has stopped. */
    public abstract boolean hasStopped();

    /** The failure for a request that is submitted before the start or after the shutdown. */
    public abstract Failure notRunning();

    /** Whether the given member is the known leader, and is not this member. */
    public abstract boolean knowsLeader(long expected);

    /**
     * Sends one try. Does not block, and replies to the attempt exactly once.
     *
     * @param leftNanos the timeout of this try
     */
    public abstract <T extends @Nullable Object> void send(Attempt<T> attempt, long leftNanos);

    public final OverrunWatchdog overruns() {
        return overruns;
    }

    public final ParkedAttempts parked() {
        return parked;
    }

    final long nextAttempt() {
        return attempts.incrementAndGet();
    }

    /** Retries an attempt after a delay, or earlier if the leader changes. */
    final void park(Attempt<?> attempt, long delayNanos) {
        parked.add(attempt);
        // Must follow the addition: otherwise an earlier timer could wake the attempt first, and leak the map entry.
        attempt.markParked();
        schedule(attempt::wake, delayNanos);
        if (hasStopped()) {
            // The shutdown may already have closed the timer and failed the other parked attempts.
            attempt.stop(notRunning());
        }
    }

    final void unpark(Attempt<?> attempt) {
        parked.remove(attempt);
    }
}
