package dev.coracle.etcd.internal.call;

import dev.coracle.codec.CodecException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Forwards the events of a streaming call to its {@link StreamHandler}. */
final class StreamListener extends CallListener {
    /**
     * The number of ticks (of about a second) without a leader after which a stream is closed, if its client requires a
     * leader. As in etcd, this is longer than an ordinary election takes.
     */
    private static final int MAX_LEADERLESS_TICKS = 3;

    private final StreamHandler handler;
    private final BooleanSupplier lacksLeader;
    private int leaderlessTicks;

    /**
     * Creates a listener and its handler.
     *
     * @param lacksLeader whether the client requires a leader, and none is known
     */
    StreamListener(Admitted admitted, Function<Call, StreamHandler> method, BooleanSupplier lacksLeader) {
        super(admitted);
        this.lacksLeader = lacksLeader;
        call.followState();
        handler = method.apply(call);
    }

    @Override
    void handle(byte[] request) throws CodecException {
        handler.onRequest(request);
    }

    @Override
    public void onHalfClose() {
        // Ignore the half-close if the call was evicted from the memory budget. It has lost a request, so it must not
        // end as if all requests had been processed.
        if (!call.intake().isEvicted()) {
            call.guard(handler::onHalfClose);
        }
    }

    @Override
    public void onReady() {
        call.guard(() -> {
            call.maybeReleaseRoom();
            handler.onReady();
        });
    }

    @Override
    void onRoom() {
        handler.onReady();
        // Release unused memory in a later task, because the handler may use it in a task that it has just scheduled.
        call.execute(call::releaseUnusedRoom);
    }

    @Override
    boolean needsTicks() {
        return true;
    }

    @Override
    void onTick() {
        leaderlessTicks = lacksLeader.getAsBoolean() ? leaderlessTicks + 1 : 0;
        if (leaderlessTicks > MAX_LEADERLESS_TICKS) {
            call.close(Errors.NO_LEADER);
        } else {
            handler.onTick();
        }
    }

    @Override
    boolean isIdleOr(Runnable whenIdle) {
        return true;
    }
}
