package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.transport.grpc.internal.wire.CallPart;
import io.grpc.Deadline;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Briefly delays sending so that a frame can fill. A sender thread that is woken for the first part often preempts the
 * thread that is about to queue more, and would then send each part in its own frame. Used only by the sending thread.
 */
final class FrameFiller {
    /** A yield that takes longer than this without filling a frame indicates that the CPU went to unrelated work. */
    private static final long SLOW_YIELD_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

    /** After a slow yield, yielding is suspended for this multiple of the yield's duration. */
    private static final int PAUSE_FACTOR = 32;

    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The time until which yielding is suspended. */
    private Deadline pauseEnd = Deadline.after(0, TimeUnit.NANOSECONDS);

    /** Yields for as long as parts keep coming, and less than a full frame is queued. */
    @SuppressWarnings("ThreadPriorityCheck") // Only the size of the frame depends on the scheduler.
    void await(LongSupplier queuedBytes, long fullBytes) {
        if (!pauseEnd.isExpired()) {
            return;
        }
        Deadline slow = Deadline.after(SLOW_YIELD_NANOS, TimeUnit.NANOSECONDS);
        long seen = 0;
        for (long bytes = queuedBytes.getAsLong(); bytes > seen && bytes < fullBytes; bytes = queuedBytes.getAsLong()) {
            seen = bytes;
            Thread.yield();
            if (slow.isExpired()) {
                if (queuedBytes.getAsLong() < CallPart.FRAME_BYTES / 2) {
                    long tookNanos = SLOW_YIELD_NANOS - slow.timeRemaining(TimeUnit.NANOSECONDS);
                    long pauseNanos = Math.min(PAUSE_FACTOR * tookNanos, MAX_PAUSE_NANOS);
                    pauseEnd = Deadline.after(pauseNanos, TimeUnit.NANOSECONDS);
                }
                return;
            }
        }
    }
}
