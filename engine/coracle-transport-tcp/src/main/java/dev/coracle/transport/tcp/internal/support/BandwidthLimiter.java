package dev.coracle.transport.tcp.internal.support;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A token bucket that limits the total bytes per second of all callers, and serves waiting callers in order. It does
 * not read a clock. Instead, a timer refills the bucket many times a second while it is in use. The bucket can hold
 * several refills, so that a late timer does not reduce throughput.
 */
public final class BandwidthLimiter {
    static final int REFILLS_PER_SECOND = 100;

    /** The capacity of the token bucket, as a multiple of the amount that one refill adds. */
    static final int MAX_REFILLS = 10;

    private record Waiter(long bytes, Runnable onGranted) {}

    private final ScheduledExecutorService scheduler;
    private final long bytesPerSecond;

    /**
     * The callers that are waiting for permission, in order of arrival. The queue stays short, because each snapshot
     * transfer has at most one entry.
     */
    private final Deque<Waiter> waiting = new ArrayDeque<>();

    /**
     * The number of tokens in the bucket. One byte costs {@link #REFILLS_PER_SECOND} tokens. The number is negative
     * after a caller was granted more bytes than the bucket had tokens for.
     */
    private long tokens;

    private @Nullable ScheduledFuture<?> refilling;

    /** Creates a throttle that allows {@code bytesPerSecond}, or any rate if that is 0. */
    public BandwidthLimiter(ScheduledExecutorService scheduler, long bytesPerSecond) {
        this.scheduler = scheduler;
        this.bytesPerSecond = bytesPerSecond;
        this.tokens = MAX_REFILLS * bytesPerSecond;
    }

    /**
     * Asks for permission to transfer any number of bytes.
     *
     * @param onGranted called later if permission is not granted now; it must not block
     * @return whether permission is granted now
     */
    public synchronized boolean acquire(long bytes, Runnable onGranted) {
        if (bytesPerSecond == 0) {
            return true;
        }
        if (refilling == null) {
            long periodNanos = TimeUnit.SECONDS.toNanos(1) / REFILLS_PER_SECOND;
            refilling = scheduler.scheduleAtFixedRate(this::refill, periodNanos, periodNanos, TimeUnit.NANOSECONDS);
        }
        if (waiting.isEmpty() && tokens > 0) {
            tokens -= bytes * REFILLS_PER_SECOND;
            return true;
        }
        waiting.addLast(new Waiter(bytes, onGranted));
        return false;
    }

    /** Adds tokens to the bucket, and lets waiting callers proceed while tokens remain. */
    void refill() {
        List<Runnable> granted = new ArrayList<>();
        synchronized (this) {
            tokens = Math.min(tokens + bytesPerSecond, MAX_REFILLS * bytesPerSecond);
            while (tokens > 0 && !waiting.isEmpty()) {
                Waiter next = waiting.removeFirst();
                tokens -= next.bytes * REFILLS_PER_SECOND;
                granted.add(next.onGranted);
            }
            if (tokens == MAX_REFILLS * bytesPerSecond && refilling != null) {
                refilling.cancel(false);
                refilling = null;
            }
        }
        granted.forEach(Runnable::run);
    }
}
