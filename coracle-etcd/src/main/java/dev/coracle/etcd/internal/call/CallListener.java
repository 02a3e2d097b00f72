package dev.coracle.etcd.internal.call;

import dev.coracle.codec.CodecException;
import dev.coracle.etcd.internal.wire.Response;
import io.grpc.ServerCall;
import java.util.function.Consumer;

/** Passes what happens to a call on to its service, and gives the call's place back. Confined to the call's event loop. */
abstract class CallListener extends ServerCall.Listener<byte[]> {
    /**
     * A call that has been admitted.
     *
     * @param onReleased runs once, when the call has ended and has no more work under way
     */
    record Admitted(
            ServerCall<byte[], Response> grpc, Intake intake, Runnable beforeStep, Consumer<CallListener> onReleased) {}

    final Call call;

    /** Made in advance, so that a call can end when there is no memory. */
    private final Runnable release = this::maybeRelease;

    private final Consumer<CallListener> onReleased;
    private boolean released;

    /** Ticks must not pile up behind a busy loop, or a client would seem to have stalled for all of them. */
    private volatile boolean tickScheduled;

    CallListener(Admitted admitted) {
        onReleased = admitted.onReleased();
        call = new Call(admitted.grpc(), admitted.intake(), this::onRoom, admitted.beforeStep());
    }

    abstract void handle(byte[] request) throws CodecException;

    /** A response that had to wait may be sent. */
    abstract void onRoom();

    /** Thread-safe. */
    abstract boolean needsTicks();

    abstract void onTick();

    /** Whether the call has no work under way. Otherwise a task runs on the event loop when that is done. */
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

    /** Called on one thread. If it throws, it may be called again. */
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

    /** A canceled call keeps its place and its bytes until its work is done, or canceling would get around the limits. */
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
