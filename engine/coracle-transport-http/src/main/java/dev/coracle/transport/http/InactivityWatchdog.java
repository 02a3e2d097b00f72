package dev.coracle.transport.http;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Runs a callback when an operation has made no progress for a given time. It polls a flag several times per timeout
 * instead of recording timestamps, so that reporting progress is cheap. Used only by the event loop.
 */
final class InactivityWatchdog {
    private static final int LOOKS = 4;

    private final Runnable onStall;
    private final Future<?> looking;
    private boolean progressed;
    private int looksWithoutProgress;

    /** Starts the watchdog. A stall is detected after the timeout, or up to a quarter of it later. */
    InactivityWatchdog(EventLoop loop, Duration limit, Runnable onStall) {
        this.onStall = onStall;
        long period = Math.max(1, limit.toNanos() / LOOKS);
        looking = loop.scheduleWithFixedDelay(this::look, period, period, TimeUnit.NANOSECONDS);
    }

    /** Records that the operation has made progress. */
    void progressed() {
        progressed = true;
    }

    /** Stops the watchdog. This method is idempotent. */
    void stop() {
        looking.cancel(false);
    }

    private void look() {
        if (progressed) {
            progressed = false;
            looksWithoutProgress = 0;
        } else if (++looksWithoutProgress == LOOKS) {
            stop();
            onStall.run();
        }
    }
}
