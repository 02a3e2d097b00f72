package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.transport.grpc.internal.wire.CallPart;
import io.grpc.Deadline;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Lets a frame fill before it is sent. A thread that was woken for the first part often displaces the one that is about to
 * queue the others, and would send each in a frame of its own. Used only by the thread that is sending.
 */
final class FrameFiller {
    /** Yielding for longer than this without filling a frame has given the processor to unrelated work. */
    private static final long SLOW_YIELD_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

    /** After that, frames are sent without yielding for this many times as long. */
    private static final int PAUSE_FACTOR = 32;

    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Until then nothing yields. */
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
