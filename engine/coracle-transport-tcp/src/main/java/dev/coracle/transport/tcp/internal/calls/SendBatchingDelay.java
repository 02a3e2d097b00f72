package dev.coracle.transport.tcp.internal.calls;

import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Briefly delays sending, so that more requests or responses can be added to a frame. Without the delay, the sender
 * thread often preempts the producing thread after the first item, and every item is sent in its own frame. Used only
 * by the sender thread.
 */
final class SendBatchingDelay {
    /**
     * The time limit for yielding the CPU to threads that may add data to a frame. If yielding takes longer and the
     * frame is still less than half full, the CPU has probably gone to unrelated threads, and yielding is suspended for
     * a while.
     */
    private static final long SLOW_YIELD_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

    /** If {@code Thread.yield()} was slow, the sender stops yielding for this multiple of the time lost. */
    private static final int PAUSE_FACTOR = 32;

    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The time until which the sender thread sends immediately, instead of yielding the CPU so that other threads can
     * queue more data.
     */
    private long pauseEndNanos = NetworkThreads.nanoTime();

    /**
     * Yields the CPU repeatedly, for as long as other threads keep queuing data and less than a full frame is queued.
     */
    @SuppressWarnings("ThreadPriorityCheck") // Thread.yield() affects only frame sizes, not correctness.
    void await(LongSupplier queuedBytes, long fullBytes) {
        long startNanos = NetworkThreads.nanoTime();
        if (startNanos - pauseEndNanos < 0) {
            return;
        }

        long seen = 0;
        for (long bytes = queuedBytes.getAsLong(); bytes > seen && bytes < fullBytes; bytes = queuedBytes.getAsLong()) {
            seen = bytes;
            Thread.yield();
            long tookNanos = NetworkThreads.nanoTime() - startNanos;
            if (tookNanos >= SLOW_YIELD_NANOS) {
                if (queuedBytes.getAsLong() < CallPart.FRAME_BYTES / 2) {
                    pauseEndNanos = startNanos + tookNanos + Math.min(PAUSE_FACTOR * tookNanos, MAX_PAUSE_NANOS);
                }
                return;
            }
        }
    }
}
