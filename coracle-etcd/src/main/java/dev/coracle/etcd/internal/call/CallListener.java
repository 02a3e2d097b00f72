package dev.coracle.etcd.internal.call;

import dev.coracle.codec.CodecException;
import dev.coracle.etcd.internal.wire.Response;
import io.grpc.ServerCall;
import java.util.function.Consumer;

/**
 * Forwards a call's gRPC events to its service, and releases the call's admission slot at the end. Confined to the
 * call's event loop.
 */
abstract class CallListener extends ServerCall.Listener<byte[]> {
    /**
     * A call that has been admitted.
     *
     * @param onReleased runs once, when the call has ended and has no work in progress
     */
    record Admitted(
            ServerCall<byte[], Response> grpc, Intake intake, Runnable beforeStep, Consumer<CallListener> onReleased) {}

    final Call call;

    /** Preallocated, so that a call can end even when the heap is full. */
    private final Runnable release = this::maybeRelease;

    private final Consumer<CallListener> onReleased;
    private boolean released;

    /**
     * Whether a tick is already queued on the event loop. If ticks piled up behind a busy loop, a client would appear
     * to have stalled for all of them.
     */
    private volatile boolean tickScheduled;

    CallListener(Admitted admitted) {
        onReleased = admitted.onReleased();
        call = new Call(admitted.grpc(), admitted.intake(), this::onRoom, admitted.beforeStep());
    }

    abstract void handle(byte[] request) throws CodecException;

    /** Called when memory has become available for a waiting response. */
    abstract void onRoom();

    /** Checks whether the call needs {@link #onTick}. Thread-safe. */
    abstract boolean needsTicks();

    abstract void onTick();

    /**
     * Returns true if the call has no work in progress. Otherwise returns false, and runs {@code whenIdle} on the event
     * loop when the work is done.
     */
    abstract boolean isIdleOr(Runnable whenIdle);

    @Override
    public void onMessage(byte[] request) {
        try {
            if (call.isOpen() && call.intake().maybeServe(request.length)) {
                handle(request);
            }
        } catch (CodecException | RuntimeException | Error e) {
            call.fail(e);
        }
    }

    @Override
    public void onComplete() {
        call.onEnded();
        call.guard(release);
    }

    @Override
    public void onCancel() {
        onComplete();
    }

    /**
     * Schedules a tick on the event loop if the call needs one. Only one thread calls this, and may call it again after
     * an exception.
     */
    void maybeScheduleTick() {
        if (!tickScheduled && needsTicks()) {
            try {
                tickScheduled = true;
                call.intake().loop().execute(this::tick);
            } catch (RuntimeException | Error e) {
                tickScheduled = false;
                throw e;
            }
        }
    }

    private void tick() {
        tickScheduled = false;
        try {
            if (call.hasEnded()) {
                maybeRelease();
            } else {
                call.onTick();
                if (call.isOpen()) {
                    onTick();
                }
            }
        } catch (RuntimeException | Error e) {
            call.fail(e);
        }
    }

    /**
     * Releases the call's slot and memory once it has ended and is idle. A canceled call keeps both until its work is
     * done, or canceling would bypass the limits.
     */
    private void maybeRelease() {
        if (call.hasEnded() && !released) {
            call.cleanUp();
            if (call.isBroken() || isIdleOr(release)) {
                call.intake().release();
                released = true;
                onReleased.accept(this);
            }
        }
    }
}
