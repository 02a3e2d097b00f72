package dev.coracle.transport.grpc.internal.calls;

import com.google.protobuf.CodedOutputStream;
import dev.coracle.codec.CodecException;
import dev.coracle.transport.grpc.Connection;
import dev.coracle.transport.grpc.internal.port.AcceptedConnection;
import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import dev.coracle.transport.grpc.internal.support.Scheduler;
import dev.coracle.transport.grpc.internal.support.Watchdog;
import dev.coracle.transport.grpc.internal.wire.CallPart;
import dev.coracle.transport.grpc.internal.wire.Payload;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one caller that come in frames, many in each. Answers leave as soon as they are there. The next frame is
 * asked for when all requests of this one are being handled, and the caller reads its answers.
 */
public final class IncomingCallStream extends ServerCall.Listener<byte[]> {
    /** Callers end their idle connections sooner: this one is of a caller that vanished. */
    private static final Duration MOST_IDLE = Duration.ofMinutes(5);

    private final Scheduler scheduler;
    private final NetworkThreads threads;
    private final RequestDispatcher unary;
    private final RequestDispatcher.Handler handler;
    private final ServerCall<byte[], Payload> call;
    private final CallBatcher answers;

    /** The requests that are not answered yet. */
    private final AtomicInteger open = new AtomicInteger();

    /** Whether the next frame waits until the caller has read more of the answers. */
    private final AtomicBoolean pausing = new AtomicBoolean();

    private volatile Watchdog idle;

    /** The longest frame that the caller takes; 0 until the caller has told. */
    private volatile long mostFrameBytes;

    public IncomingCallStream(
            Scheduler scheduler,
            NetworkThreads threads,
            RequestDispatcher unary,
            RequestDispatcher.Handler handler,
            ServerCall<byte[], Payload> call) {
        this.scheduler = scheduler;
        this.threads = threads;
        this.unary = unary;
        this.handler = handler;
        this.call = call;
        // A connection that has ended takes everything, and discards it.
        answers = new CallBatcher(threads.control, () -> call.isReady() || call.isCancelled(), this::send);
        idle = newWatchdog();
        call.request(1);
    }

    private Watchdog newWatchdog() {
        return new Watchdog(scheduler, MOST_IDLE, this::onIdle);
    }

    private void onIdle() {
        if (open.get() > 0) {
            idle = newWatchdog();
        } else {
            call.close(Status.UNAVAILABLE.withDescription("the connection was idle"), new Metadata());
        }
    }

    @Override
    public void onMessage(byte[] frame) {
        idle.progressed();
        List<CallPart> parts;
        try {
            parts = CallPart.CODEC.decode(frame);
        } catch (CodecException e) {
            call.close(Status.INVALID_ARGUMENT.withDescription(e.getMessage()), new Metadata());
            return;
        }
        if (mostFrameBytes > 0) {
            threads.handlers.execute(() -> take(parts));
        } else if (parts.size() == 1 && parts.get(0).number() > 0) {
            mostFrameBytes = parts.get(0).number();
            call.sendMessage(Payload.EMPTY);
            call.request(1);
        } else {
            call.close(Status.INVALID_ARGUMENT.withDescription("the first frame names no limit"), new Metadata());
        }
    }

    private void take(List<CallPart> requests) {
        open.addAndGet(requests.size());
        Connection connection = AcceptedConnection.describe(call.getAttributes());
        AcceptedConnection visitor = call.getAttributes().get(AcceptedConnection.KEY);
        for (CallPart request : requests) {
            unary.handle(
                    request.payload(),
                    connection,
                    visitor,
                    handler,
                    (status, response, refused, release) ->
                            answer(request.number(), status, response, refused, release));
        }
        pausing.set(true);
        goOn();
    }

    private void send(List<CallPart> frame) {
        call.sendMessage(Payload.of(
                CallPart.CODEC,
                frame,
                () -> frame.forEach(part -> part.release().run())));
        goOn();
    }

    /** Asks for the next frame if all answers have left. */
    private void goOn() {
        if (answers.isEmpty() && call.isReady() && pausing.compareAndSet(true, false)) {
            call.request(1);
        }
    }

    private void answer(long number, Status status, @Nullable Payload response, boolean refused, Runnable release) {
        boolean last = open.decrementAndGet() == 0;
        CallPart answer = CallPart.answer(number, status, refused, response == null ? null : bytes(response), release);
        if (answer.maxBytes() > mostFrameBytes) {
            Status tooLong = Status.UNKNOWN.withDescription("the answer of " + answer.payload().length
                    + " bytes is more than the caller takes, " + mostFrameBytes);
            answer = CallPart.answer(number, tooLong, false, null, release);
        }
        answers.send(answer, last);
    }

    private static byte[] bytes(Payload payload) {
        byte[] bytes = new byte[payload.size()];
        try {
            payload.writeTo(CodedOutputStream.newInstance(bytes));
            return bytes;
        } catch (IOException e) {
            throw new UncheckedIOException("a payload is not as long as it says", e);
        }
    }

    @Override
    public void onReady() {
        answers.resume();
        goOn();
    }

    @Override
    public void onHalfClose() {
        call.close(Status.OK, new Metadata());
    }

    @Override
    public void onComplete() {
        idle.stop();
        answers.resume();
    }

    @Override
    public void onCancel() {
        onComplete();
    }
}
