package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.node.transport.Burst;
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
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The server side of a frame connection that carries one caller's requests, many per frame. Each reply is sent as soon
 * as it is ready. The next frame is read only when all requests of the current one have been dispatched and the caller
 * keeps up with reading the replies.
 */
public final class IncomingCallStream extends ServerCall.Listener<byte[]> {
    /** Callers close idle connections sooner, so this timeout only catches callers that have vanished. */
    private static final Duration MAX_IDLE = Duration.ofMinutes(5);

    private final Scheduler scheduler;
    private final NetworkThreads threads;
    private final RequestDispatcher dispatcher;
    private final RequestDispatcher.Handler handler;
    private final ServerCall<byte[], Payload> call;
    private final CallBatcher replies;

    /** The number of requests without a reply. */
    private final AtomicInteger pending = new AtomicInteger();

    /** Whether reading is paused until the caller has consumed more replies. */
    private final AtomicBoolean paused = new AtomicBoolean();

    private volatile Watchdog idle;

    /** The largest frame that the caller accepts; 0 until its first frame has arrived. */
    private volatile long callerFrameLimit;

    public IncomingCallStream(
            Scheduler scheduler,
            NetworkThreads threads,
            RequestDispatcher dispatcher,
            RequestDispatcher.Handler handler,
            ServerCall<byte[], Payload> call) {
        this.scheduler = scheduler;
        this.threads = threads;
        this.dispatcher = dispatcher;
        this.handler = handler;
        this.call = call;
        // A closed connection counts as writable: it discards the replies, which releases their memory.
        replies = new CallBatcher(threads.control, () -> call.isReady() || call.isCancelled(), this::send);
        idle = newWatchdog();
        call.request(1);
    }

    private Watchdog newWatchdog() {
        return new Watchdog(scheduler, MAX_IDLE, this::onIdle);
    }

    private void onIdle() {
        if (pending.get() > 0) {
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
        if (callerFrameLimit > 0) {
            threads.handlers.execute(() -> Burst.run(parts.size(), () -> dispatch(parts)));
        } else if (parts.size() == 1 && parts.get(0).number() > 0) {
            callerFrameLimit = parts.get(0).number();
            call.sendMessage(Payload.EMPTY);
            call.request(1);
        } else {
            call.close(
                    Status.INVALID_ARGUMENT.withDescription("the first frame must state the caller's frame limit"),
                    new Metadata());
        }
    }

    private void dispatch(List<CallPart> requests) {
        pending.addAndGet(requests.size());
        Connection connection = AcceptedConnection.describe(call.getAttributes());
        AcceptedConnection caller = call.getAttributes().get(AcceptedConnection.KEY);
        for (CallPart request : requests) {
            // The callback must not keep the payload in memory.
            long number = request.number();
            dispatcher.handle(
                    request.payload(),
                    connection,
                    caller,
                    handler,
                    (status, response, refused, release) -> reply(number, status, response, refused, release));
        }
        paused.set(true);
        requestNextFrame();
    }

    private void send(List<CallPart> frame) {
        call.sendMessage(Payload.of(
                CallPart.CODEC,
                frame,
                () -> frame.forEach(part -> part.release().run())));
        requestNextFrame();
    }

    /** Resumes reading if all queued replies have been sent. */
    private void requestNextFrame() {
        if (replies.isEmpty() && call.isReady() && paused.compareAndSet(true, false)) {
            call.request(1);
        }
    }

    private void reply(long number, Status status, @Nullable Payload response, boolean refused, Runnable release) {
        boolean last = pending.decrementAndGet() == 0;
        CallPart reply =
                CallPart.reply(number, status, refused, response == null ? null : response.toByteArray(), release);
        if (reply.maxBytes() > callerFrameLimit) {
            Status tooLong = Status.UNKNOWN.withDescription("the reply of " + reply.payload().length
                    + " bytes exceeds the caller's limit of " + callerFrameLimit);
            reply = CallPart.reply(number, tooLong, false, null, release);
        }
        replies.send(reply, last);
    }

    @Override
    public void onReady() {
        replies.resume();
        requestNextFrame();
    }

    @Override
    public void onHalfClose() {
        call.close(Status.OK, new Metadata());
    }

    @Override
    public void onComplete() {
        idle.stop();
        replies.resume();
    }

    @Override
    public void onCancel() {
        onComplete();
    }
}
