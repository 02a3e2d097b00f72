package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.transport.grpc.internal.wire.CallPart;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Sends the parts that many threads hand in. What comes while a frame is being sent shares the next one. */
public final class CallBatcher {

    private final Executor executor;
    private final BooleanSupplier isReady;
    private final Consumer<List<CallPart>> frames;
    private final Queue<CallPart> waiting = new ConcurrentLinkedQueue<>();

    /** Whether a thread sends, or is about to. */
    private final AtomicBoolean sending = new AtomicBoolean();

    /**
     * @param executor where parts are sent that are not alone
     * @param isReady whether the connection takes more now; {@link #resume} tells when it does again
     * @param frames sends one frame
     */
    CallBatcher(Executor executor, BooleanSupplier isReady, Consumer<List<CallPart>> frames) {
        this.executor = executor;
        this.isReady = isReady;
        this.frames = frames;
    }

    /** The longest frame, if a part in a frame of its own may make it so long. */
    public static int mostFrameBytes(int maxFrameBytes) {
        return Math.max(maxFrameBytes, CallPart.FRAME_BYTES);
    }

    /**
     * Sends a part soon.
     *
     * @param alone whether no other part is expected with it, so that waking a thread for them would not pay
     */
    void send(CallPart part, boolean alone) {
        waiting.add(part);
        if (!alone) {
            resume();
        } else if (sending.compareAndSet(false, true)) {
            if (isReady.getAsBoolean()) {
                sendFrame();
            }
            rest();
        }
    }

    /** Tells whether nothing waits. */
    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Sends what waits, also what the connection did not take before. */
    void resume() {
        if (!waiting.isEmpty() && isReady.getAsBoolean() && sending.compareAndSet(false, true)) {
            executor.execute(this::sendWaiting);
        }
    }

    private void sendWaiting() {
        while (!waiting.isEmpty() && isReady.getAsBoolean()) {
            sendFrame();
        }
        rest();
    }

    /** Looks once more for what was handed in, and for a connection that became ready, while this thread was sending. */
    private void rest() {
        sending.set(false);
        resume();
    }

    private void sendFrame() {
        List<CallPart> frame = new ArrayList<>();
        long bytes = 0;
        for (CallPart next = waiting.peek();
                next != null && (frame.isEmpty() || bytes + next.maxBytes() <= CallPart.FRAME_BYTES);
                next = waiting.peek()) {
            frame.add(next);
            bytes += next.maxBytes();
            waiting.remove();
        }
        if (!frame.isEmpty()) {
            frames.accept(frame);
        }
    }
}
