package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.node.transport.Burst;
import dev.coracle.transport.grpc.internal.wire.CallPart;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Batches requests or replies from many threads into frames. Parts queued during one send share the next frame. */
public final class CallBatcher {
    /** Yielding for longer than this without filling a frame has given the processor to unrelated work. */
    private static final long SLOW_YIELD_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

    /** After that, frames are sent without yielding for this many times as long. */
    private static final int PAUSE_FACTOR = 32;

    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The receiver needs long enough for this many parts that even a slow yield does not leave it idle. */
    private static final int LARGE_BATCH_PARTS = 128;

    private final Executor executor;
    private final BooleanSupplier isReady;
    private final Consumer<List<CallPart>> frames;
    private final Queue<CallPart> queue = new ConcurrentLinkedQueue<>();
    private final AtomicLong queuedBytes = new AtomicLong();
    private final Burst.Flush flush = this::flush;

    /** Whether a thread is sending or has been scheduled to send. */
    private final AtomicBoolean sending = new AtomicBoolean();

    /** Until then nothing yields. Used only by the thread that is sending. */
    private Deadline pauseEnd = Deadline.after(0, TimeUnit.NANOSECONDS);

    /** The moving average of the parts in a frame. Used only by the thread that is sending. */
    private int averageParts;

    /**
     * @param executor sends the parts that are batched
     * @param isReady whether the connection is writable; call {@link #resume} when it becomes writable again
     * @param frames sends one frame
     */
    CallBatcher(Executor executor, BooleanSupplier isReady, Consumer<List<CallPart>> frames) {
        this.executor = executor;
        this.isReady = isReady;
        this.frames = frames;
    }

    /** The effective frame limit: the configured one, but at least the size of a full batch. */
    public static int frameLimit(int maxFrameBytes) {
        return Math.max(maxFrameBytes, CallPart.FRAME_BYTES);
    }

    /**
     * Queues a part for sending. Within a {@link Burst}, the calling thread sends it at the end.
     *
     * @param alone true if no other part is expected soon; the calling thread then sends it, which saves a wake-up
     */
    void send(CallPart part, boolean alone) {
        queue.add(part);
        // A full frame gains nothing by waiting, and its replies count against the port's memory.
        if (queuedBytes.addAndGet(part.maxBytes()) < CallPart.FRAME_BYTES && Burst.defer(flush)) {
            return;
        }
        if (alone) {
            flush();
        } else {
            resume();
        }
    }

    /** Sends one frame on this thread, unless another one is sending. */
    private void flush() {
        if (sending.compareAndSet(false, true)) {
            if (isReady.getAsBoolean()) {
                sendFrame();
            }
            finishSending();
        }
    }

    /** Whether the queue is empty. */
    boolean isEmpty() {
        return queue.isEmpty();
    }

    /** Schedules the sending of queued parts if the connection is writable. */
    void resume() {
        if (!sending.get() && !queue.isEmpty() && isReady.getAsBoolean() && sending.compareAndSet(false, true)) {
            executor.execute(this::drain);
        }
    }

    private void drain() {
        awaitFullFrame();
        while (!queue.isEmpty() && isReady.getAsBoolean()) {
            sendFrame();
        }
        finishSending();
    }

    /**
     * Yields for as long as parts keep coming. A thread that was woken for the first part often displaces the one that is
     * about to queue the others, and would send each in a frame of its own.
     */
    @SuppressWarnings("ThreadPriorityCheck") // Only the size of the frame depends on the scheduler.
    private void awaitFullFrame() {
        if (!pauseEnd.isExpired()) {
            return;
        }
        Deadline slow = Deadline.after(SLOW_YIELD_NANOS, TimeUnit.NANOSECONDS);
        long seen = 0;
        for (long bytes = queuedBytes.get(); bytes > seen && bytes < CallPart.FRAME_BYTES; bytes = queuedBytes.get()) {
            seen = bytes;
            Thread.yield();
            if (slow.isExpired()) {
                if (queuedBytes.get() < CallPart.FRAME_BYTES / 2 && averageParts < LARGE_BATCH_PARTS) {
                    long tookNanos = SLOW_YIELD_NANOS - slow.timeRemaining(TimeUnit.NANOSECONDS);
                    long pauseNanos = Math.min(PAUSE_FACTOR * tookNanos, MAX_PAUSE_NANOS);
                    pauseEnd = Deadline.after(pauseNanos, TimeUnit.NANOSECONDS);
                }
                return;
            }
        }
    }

    /** Checks again, because parts may have been queued, or the connection become writable, during the send. */
    private void finishSending() {
        sending.set(false);
        resume();
    }

    private void sendFrame() {
        List<CallPart> frame = new ArrayList<>();
        long bytes = 0;
        for (CallPart next = queue.peek();
                next != null && (frame.isEmpty() || bytes + next.maxBytes() <= CallPart.FRAME_BYTES);
                next = queue.peek()) {
            frame.add(next);
            bytes += next.maxBytes();
            queue.remove();
        }
        if (!frame.isEmpty()) {
            queuedBytes.addAndGet(-bytes);
            averageParts += (frame.size() - averageParts) / 4;
            frames.accept(frame);
        }
    }
}
