package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.node.transport.Burst;
import dev.coracle.transport.grpc.internal.wire.CallPart;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Batches replies from many threads into frames. Those that are queued during one send share the next frame. */
public final class CallBatcher {
    private final Executor executor;
    private final BooleanSupplier isReady;
    private final Consumer<List<CallPart>> frames;

    /** Guarded by itself. */
    private final Queue<CallPart> queue = new ArrayDeque<>();

    private final AtomicLong queuedBytes = new AtomicLong();
    private final FrameFiller filler = new FrameFiller();
    private final Burst.Flush flush = this::flush;

    /** Whether a thread is sending or has been scheduled to send. */
    private final AtomicBoolean sending = new AtomicBoolean();

    /**
     * Creates a batcher for one connection.
     *
     * @param executor sends the batched parts
     * @param isReady whether the connection is writable; call {@link #resume} when it becomes writable again
     * @param frames sends one frame
     */
    CallBatcher(Executor executor, BooleanSupplier isReady, Consumer<List<CallPart>> frames) {
        this.executor = executor;
        this.isReady = isReady;
        this.frames = frames;
    }

    /** Returns the effective frame size limit: the configured limit, but at least the size of a full batch. */
    public static int frameLimit(int maxFrameBytes) {
        return Math.max(maxFrameBytes, CallPart.FRAME_BYTES);
    }

    /**
     * Queues parts for sending. Within a {@link Burst}, the calling thread sends them at the end.
     *
     * @param alone true if no other part is expected soon; the calling thread then sends them, which saves a wake-up
     */
    void send(List<CallPart> parts, boolean alone) {
        long bytes = 0;
        for (CallPart part : parts) {
            bytes += part.maxBytes();
        }
        synchronized (queue) {
            queue.addAll(parts);
        }
        // Do not defer a full frame. Waiting gains nothing, and its responses count against the port's memory limit.
        if (queuedBytes.addAndGet(bytes) < CallPart.FRAME_BYTES && Burst.defer(flush)) {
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
            try {
                if (isReady.getAsBoolean()) {
                    sendFrame();
                }
            } finally {
                sending.set(false);
            }
            resume();
        }
    }

    /** Whether the queue is empty. */
    boolean isEmpty() {
        synchronized (queue) {
            return queue.isEmpty();
        }
    }

    /** Schedules the sending of queued parts if the connection is writable. */
    void resume() {
        if (!sending.get() && !isEmpty() && isReady.getAsBoolean() && sending.compareAndSet(false, true)) {
            executor.execute(this::drain);
        }
    }

    private void drain() {
        try {
            filler.await(queuedBytes::get, CallPart.FRAME_BYTES);
            while (!isEmpty() && isReady.getAsBoolean()) {
                sendFrame();
            }
        } finally {
            sending.set(false);
        }
        // Parts may have been queued, or the connection become writable, during the send.
        resume();
    }

    private void sendFrame() {
        List<CallPart> frame = new ArrayList<>();
        long bytes = 0;
        synchronized (queue) {
            for (CallPart next = queue.peek();
                    next != null && (frame.isEmpty() || bytes + next.maxBytes() <= CallPart.FRAME_BYTES);
                    next = queue.peek()) {
                frame.add(next);
                bytes += next.maxBytes();
                queue.remove();
            }
        }
        if (!frame.isEmpty()) {
            queuedBytes.addAndGet(-bytes);
            frames.accept(frame);
        }
    }
}
