package dev.coracle.transport.tcp.internal.support;

import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs a callback when there has been no progress for a timeout. It polls a counter a few times per timeout instead of
 * recording timestamps, which makes reporting progress very cheap.
 */
public final class ProgressWatchdog {
    private static final int CHECKS_PER_TIMEOUT = 4;

    private final AtomicLong progress = new AtomicLong();
    private final Runnable onStall;
    private final ScheduledFuture<?> checks;

    // These two fields need no synchronization, because only check() uses them, and its runs never overlap.
    private long lastProgress;
    private int checksWithoutProgress;

    /** Starts watching. A stall is detected at the timeout, or up to a quarter of it later. */
    public ProgressWatchdog(ScheduledExecutorService scheduler, Duration timeout, Runnable onStall) {
        this.onStall = onStall;
        long period = Math.max(1, timeout.toNanos() / CHECKS_PER_TIMEOUT);
        checks = scheduler.scheduleWithFixedDelay(this::check, period, period, TimeUnit.NANOSECONDS);
    }

    /** Reports progress. Thread-safe. */
    public void progressed() {
        progress.incrementAndGet();
    }

    /** Stops watching. Thread-safe and idempotent. */
    public void stop() {
        checks.cancel(false);
    }

    private void check() {
        long now = progress.get();
        if (now != lastProgress) {
            lastProgress = now;
            checksWithoutProgress = 0;
        } else if (++checksWithoutProgress == CHECKS_PER_TIMEOUT) {
            stop();
            onStall.run();
        }
    }
}
