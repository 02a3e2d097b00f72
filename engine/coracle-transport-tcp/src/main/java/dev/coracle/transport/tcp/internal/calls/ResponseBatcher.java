package dev.coracle.transport.tcp.internal.calls;

import dev.coracle.node.transport.FlushBatcher;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Combines responses from many threads into frames. All responses that are queued while one frame is being sent go into
 * the next frame.
 */
public final class ResponseBatcher {
    private final Executor executor;
    private final BooleanSupplier isReady;
    private final Consumer<List<CallPart>> frames;

    /** The responses that are waiting to be sent. Access is synchronized on the queue. */
    private final Queue<CallPart> queue = new ArrayDeque<>();

    private final AtomicLong queuedBytes = new AtomicLong();
    private final SendBatchingDelay filler = new SendBatchingDelay();
    private final FlushBatcher.Flush flush = this::flush;

    /** Whether a thread is sending or has been scheduled to send. */
    private final AtomicBoolean sending = new AtomicBoolean();

    /**
     * Creates a batcher for one connection.
     *
     * @param executor sends the batched responses
     * @param isReady whether the connection is writable; call {@link #resume} when it becomes writable again
     * @param frames sends one frame
     */
    ResponseBatcher(Executor executor, BooleanSupplier isReady, Consumer<List<CallPart>> frames) {
        this.executor = executor;
        this.isReady = isReady;
        this.frames = frames;
    }

    /**
     * Returns the effective frame size limit, which is the larger of {@code maxFrameBytes} and
     * {@code CallPart.FRAME_BYTES}.
     */
    public static int frameLimit(int maxFrameBytes) {
        return Math.max(maxFrameBytes, CallPart.FRAME_BYTES);
    }

    /**
     * Queues responses for sending. If the calling thread is handling a batch of work in a {@link FlushBatcher},
     * sending is deferred until that batch ends.
     *
     * @param alone true if no other response is expected soon. The calling thread then sends the responses itself,
     *     instead of waking another thread
     */
    void send(List<CallPart> parts, boolean alone) {
        long bytes = 0;
        for (CallPart part : parts) {
            bytes += part.maxBytes();
        }
        synchronized (queue) {
            queue.addAll(parts);
        }
        // Defer sending until this thread has finished its batch of work, unless the queued responses already fill a
        // frame. Waiting would then gain nothing, and would tie up the server's limited memory for responses.
        if (queuedBytes.addAndGet(bytes) < CallPart.FRAME_BYTES && FlushBatcher.defer(flush)) {
            return;
        }
        if (alone) {
            flush();
        } else {
            resume();
        }
    }

    /** Sends one frame on the calling thread, unless another thread is already sending. */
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

    boolean isEmpty() {
        synchronized (queue) {
            return queue.isEmpty();
        }
    }

    /** Schedules the sending of the queued responses if the connection is writable. */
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
        // Check again whether there is something to send. While this thread was sending, more responses may have been
        // queued, or the connection may have become writable.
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
