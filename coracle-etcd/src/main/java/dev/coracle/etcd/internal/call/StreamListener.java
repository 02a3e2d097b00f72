package dev.coracle.etcd.internal.call;

import dev.coracle.codec.CodecException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Drives the handler of a stream. */
final class StreamListener extends CallListener {
    /** As in etcd, a stream that requires a leader outlasts an ordinary election. */
    private static final int MAX_LEADERLESS_TICKS = 3;

    private final StreamHandler handler;
    private final BooleanSupplier lacksLeader;
    private int leaderlessTicks;

    /** @param lacksLeader whether the client requires a leader, and none is known */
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
        // An evicted call has dropped a request, and must not end as if all were answered.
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
        // The handler may use the room in a task of its own, which then runs before this one.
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
