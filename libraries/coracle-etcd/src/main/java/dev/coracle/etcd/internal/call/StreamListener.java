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
     * Creates a listener for a call, and uses {@code method} to create the call's handler.
     *
     * @param lacksLeader returns true if the client has asked to be served only while there is a leader, and no leader
     *     is known
     */
    StreamListener(Admitted admitted, Function<EtcdCall, StreamHandler> method, BooleanSupplier lacksLeader) {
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
        // If the server has dropped one of this call's requests to free memory, ignore the client's half-close.
        // Handling the half-close could end the call normally, as if all its requests had been processed.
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
        // onReady() may have just scheduled a task that needs the call's reserved memory. So release the unused memory
        // in a separate task, which runs after that one.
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
            call.close(EtcdErrors.NO_LEADER);
        } else {
            handler.onTick();
        }
    }

    @Override
    boolean isIdleOr(Runnable whenIdle) {
        return true;
    }
}
