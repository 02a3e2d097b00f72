package dev.coracle.internal.effects.leader;

import dev.coracle.internal.settings.MemberTiming;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/** Wakes the leader's worker at or before a given wall-clock time. Thread-safe. */
final class WakeUpScheduler {
    /**
     * The maximum sleep time. It bounds the delay when the clock is set forward, and the number of wake-ups that are
     * queued on the worker.
     */
    private static final long MAX_SLEEP_MILLIS = TimeUnit.MINUTES.toMillis(1);

    private final MemberTiming timing;
    private final EffectProcessingThread worker;

    /** The scheduled wake-up times on the monotonic clock, earliest first. Guarded by this. */
    private final Deque<Long> ringsAtNanos = new ArrayDeque<>();

    WakeUpScheduler(MemberTiming timing, EffectProcessingThread worker) {
        this.timing = timing;
        this.worker = worker;
    }

    void ringAt(long timeMillis, long nowMillis, Runnable wake) {
        ringIn(TimeUnit.MILLISECONDS.toNanos(Math.max(0, Math.min(timeMillis - nowMillis, MAX_SLEEP_MILLIS))), wake);
    }

    /**
     * Schedules a wake-up, unless an earlier one is already scheduled. Because later requests are dropped, the woken
     * task must call this method again if it needs another wake-up.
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
