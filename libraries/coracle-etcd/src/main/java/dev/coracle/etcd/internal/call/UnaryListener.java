package dev.coracle.etcd.internal.call;

import dev.coracle.codec.CodecException;
import dev.coracle.etcd.internal.wire.EtcdResponse;
import dev.coracle.etcd.internal.wire.RequestParser;
import io.grpc.Status;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Handles the single request of a unary call. */
final class UnaryListener<T> extends CallListener {
    private static final int MAX_WAITING_TICKS = 30;

    private final RequestParser<T> parser;
    private final GrpcMethodRegistry.Unary<T> method;
    private @Nullable T request;

    /**
     * The future of the call's response. It is null before the request arrives. It becomes null again when the response
     * has been sent or dropped.
     */
    private @Nullable CompletableFuture<EtcdResponse> answer;

    private int waitingTicks;

    UnaryListener(Admitted admitted, RequestParser<T> parser, GrpcMethodRegistry.Unary<T> method) {
        super(admitted);
        this.parser = parser;
        this.method = method;
    }

    @Override
    void handle(byte[] bytes) throws CodecException {
        request = parser.parse(bytes);
        run();
    }

    @Override
    void onRoom() {
        if (call.isOpen()) {
            run();
        }
    }

    private void run() {
        CompletableFuture<EtcdResponse> pending = method.answer(Objects.requireNonNull(request), call);
        answer = pending;
        call.whenDone(pending, this::respond);
    }

    private void respond(EtcdResponse response) {
        answer = null;
        if (call.isRepeatable() ? call.maybeSend(response) : call.send(response)) {
            call.close(Status.OK);
        }
    }

    @Override
    public void onHalfClose() {
        if (request == null && !call.intake().isEvicted()) {
            call.guard(() -> call.close(EtcdErrors.NO_REQUEST));
        }
    }

    @Override
    boolean needsTicks() {
        return call.needsTicks();
    }

    @Override
    void onTick() {
        if (call.waitsForRoom() && ++waitingTicks > MAX_WAITING_TICKS) {
            call.close(
                    Status.UNAVAILABLE.withDescription(
                            "response: no buffer space is available, because clients are slow to read earlier ones; read less, or try again"));
        }
    }

    @Override
    boolean isIdleOr(Runnable whenIdle) {
        if (answer == null || answer.isDone()) {
            return true;
        }
        var unused = answer.whenComplete((response, failure) -> call.execute(whenIdle));
        return false;
    }
}
