package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.settings.MemberTiming;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/** Wakes the leader's worker at or before a given wall-clock time. Thread-safe. */
final class LeaderWakeUpScheduler {
    /**
     * The maximum delay of a scheduled wake-up. This cap limits how late a wake-up can be after the wall clock is set
     * forward. It also limits the number of wake-ups that can pile up in the worker's queue.
     */
    private static final long MAX_SLEEP_MILLIS = TimeUnit.MINUTES.toMillis(1);

    private final MemberTiming timing;
    private final EffectThread worker;

    /** The scheduled wake-up times on the monotonic clock, earliest first. Guarded by this. */
    private final Deque<Long> ringsAtNanos = new ArrayDeque<>();

    LeaderWakeUpScheduler(MemberTiming timing, EffectThread worker) {
        this.timing = timing;
        this.worker = worker;
    }

    void ringAt(long timeMillis, long nowMillis, Runnable wake) {
        ringIn(TimeUnit.MILLISECONDS.toNanos(Math.max(0, Math.min(timeMillis - nowMillis, MAX_SLEEP_MILLIS))), wake);
    }

    /**
     * Schedules {@code wake} to run after a delay. Does nothing if an earlier wake-up is already scheduled. Since a
     * request can be dropped in this way, {@code wake} must schedule the next wake-up itself whenever it runs.
     */
    synchronized void ringIn(long delayNanos, Runnable wake) {
        long atNanos = timing.nanoTime() + delayNanos;
        // Ignore differences of up to a millisecond, because the wall clock's resolution gives the same timer slightly
        // different wake-up times.
        if (ringsAtNanos.isEmpty() || ringsAtNanos.getFirst() - atNanos > TimeUnit.MILLISECONDS.toNanos(1)) {
            ringsAtNanos.addFirst(atNanos);
            worker.schedule(
                    () -> {
                        synchronized (this) {
                            ringsAtNanos.removeFirst();
                        }
                        wake.run();
                    },
                    delayNanos);
        }
    }
}
