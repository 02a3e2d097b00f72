package dev.coracle.internal.effects.leader;

import dev.coracle.internal.settings.Timing;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/** Wakes the leader at a time of the calendar, or before. Thread-safe. */
final class Alarm {
    /** The longest sleep. It bounds the delay when the clock is set forward, and the wake-ups that the worker holds. */
    private static final long MAX_SLEEP_MILLIS = TimeUnit.MINUTES.toMillis(1);

    private final Timing timing;
    private final EffectThread worker;

    /** When the worker will wake up, by the monotonic clock; the earliest comes first. Guarded by this. */
    private final Deque<Long> ringsAtNanos = new ArrayDeque<>();

    Alarm(Timing timing, EffectThread worker) {
        this.timing = timing;
        this.worker = worker;
    }

    void ringAt(long timeMillis, long nowMillis, Runnable wake) {
        ringIn(TimeUnit.MILLISECONDS.toNanos(Math.max(0, Math.min(timeMillis - nowMillis, MAX_SLEEP_MILLIS))), wake);
    }

    /** Does nothing if it will ring earlier, so whoever is woken must set it again. */
    synchronized void ringIn(long delayNanos, Runnable wake) {
        long atNanos = timing.nanoTime() + delayNanos;
        // The calendar has only milliseconds, so the same timer gives slightly different wake-ups.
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
