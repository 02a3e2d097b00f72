package dev.coracle.etcd.internal.call;

import dev.coracle.codec.CodecException;
import dev.coracle.etcd.internal.wire.EtcdResponse;
import io.grpc.ServerCall;
import java.util.function.Consumer;

/**
 * Forwards a call's gRPC events to its service. When the call has ended, the listener stops counting it toward the
 * server's limit on concurrent calls. Confined to the call's event loop.
 */
abstract class CallListener extends ServerCall.Listener<byte[]> {
    /**
     * A gRPC call that the server has accepted for processing.
     *
     * @param onReleased runs once, when the call has ended and has no work in progress
     */
    record Admitted(
            ServerCall<byte[], EtcdResponse> grpc,
            CallMemoryTracker intake,
            Runnable beforeStep,
            Consumer<CallListener> onReleased) {}

    final EtcdCall call;

    /**
     * The task that releases the call's resources. It is allocated in advance, so that a call can end even when the
     * heap is full.
     */
    private final Runnable release = this::maybeRelease;

    private final Consumer<CallListener> onReleased;
    private boolean released;

    /**
     * Whether the periodic timeout check, called a tick, is already queued on the event loop. At most one tick may be
     * queued. Timeouts are counted in ticks, so a backlog of ticks that ran in quick succession would make a healthy
     * client time out.
     */
    private volatile boolean tickScheduled;

    CallListener(Admitted admitted) {
        onReleased = admitted.onReleased();
        call = new EtcdCall(admitted.grpc(), admitted.intake(), this::onRoom, admitted.beforeStep());
    }

    abstract void handle(byte[] request) throws CodecException;

    /** Called when memory has become available for a response that had to wait for it. */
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
     * Schedules the periodic {@code onTick} on the event loop, if the call needs it. Only one thread may call this
     * method. If it throws, it can safely be called again.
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
     * Stops counting the call toward the limits on concurrent calls and on memory, once the call has ended and has no
     * work in progress. A canceled call keeps counting until its work is done, because clients could otherwise bypass
     * the limits by canceling.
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
