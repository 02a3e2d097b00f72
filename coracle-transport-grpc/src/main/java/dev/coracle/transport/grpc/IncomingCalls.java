package dev.coracle.transport.grpc;

import com.google.protobuf.CodedOutputStream;
import dev.coracle.codec.CodecException;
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
final class IncomingCalls extends ServerCall.Listener<byte[]> {
    /** Callers end their idle connections sooner: this one is of a caller that vanished. */
    private static final Duration MOST_IDLE = Duration.ofMinutes(5);

    private final TransportContext context;
    private final UnaryService unary;
    private final UnaryService.Handler handler;
    private final ServerCall<byte[], Payload> call;
    private final CallPartSender answers;

    /** The requests that are not answered yet. */
    private final AtomicInteger open = new AtomicInteger();

    /** Whether the next frame waits until the caller has read more of the answers. */
    private final AtomicBoolean pausing = new AtomicBoolean();

    private volatile Watchdog idle;

    /** The longest frame that the caller takes; 0 until the caller has told. */
    private volatile long mostFrameBytes;

    IncomingCalls(
            TransportContext context,
            UnaryService unary,
            UnaryService.Handler handler,
            ServerCall<byte[], Payload> call) {
        this.context = context;
        this.unary = unary;
        this.handler = handler;
        this.call = call;
        // A connection that has ended takes everything, and discards it.
        answers = new CallPartSender(context.network.control, () -> call.isReady() || call.isCancelled(), this::send);
        idle = newWatchdog();
        call.request(1);
    }

    private Watchdog newWatchdog() {
        return new Watchdog(context.scheduler, MOST_IDLE, this::onIdle);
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
            context.network.executor.execute(() -> take(parts));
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
        Connection connection = Connection.of(call.getAttributes());
        Visitor visitor = call.getAttributes().get(Visitor.KEY);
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
