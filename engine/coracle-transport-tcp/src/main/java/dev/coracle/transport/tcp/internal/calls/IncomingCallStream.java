package dev.coracle.transport.tcp.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.transport.tcp.internal.bundles.BatchResponseCollector;
import dev.coracle.transport.tcp.internal.bundles.ConnectionScheduler;
import dev.coracle.transport.tcp.internal.bundles.OutgoingCalls;
import dev.coracle.transport.tcp.internal.frames.FrameStream;
import dev.coracle.transport.tcp.internal.frames.ServerFrameStream;
import dev.coracle.transport.tcp.internal.port.AcceptedConnection;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.support.SingleThreadScheduler;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The server side of a connection that carries one caller's requests, many per frame.
 * Responses to a bundle (a batch of requests) are sent together, and all other responses are sent as soon as they are
 * ready. For backpressure, the next frame is read only after all requests of the current frame have been dispatched,
 * and only while the caller keeps reading the responses.
 *
 * <p>A frame that is larger than a bundle contains one request, and counts toward the memory limit for requests as soon
 * as it begins to arrive. If it does not fit, the request is refused without being stored.
 */
public final class IncomingCallStream implements ServerFrameStream.Listener {
    /** The interval between checks for silence. A connection is closed if a large request stalls for this long. */
    private static final Duration SILENCE_PERIOD = Duration.ofSeconds(30);

    /**
     * The number of silent periods after which an idle connection is closed. Callers close their idle connections
     * sooner, so this affects only callers that have disappeared.
     */
    private static final int MAX_IDLE_PERIODS = 10;

    private final NetworkThreads threads;
    private final RequestDispatcher dispatcher;
    private final RpcService service;
    private final int maxFrameBytes;
    private final ConnectionScheduler timers;
    private final FrameStream.Accepted call;
    private final AcceptedConnection caller;
    private final ResponseBatcher replies;

    /** The number of requests without a reply. */
    private final AtomicInteger pending = new AtomicInteger();

    /** Whether reading is paused until the caller has consumed more replies. */
    private final AtomicBoolean paused = new AtomicBoolean();

    /** The memory that is reserved for large frames that have not been delivered yet. */
    private final AtomicLong reservedBytes = new AtomicLong();

    private final Future<?> silenceChecks;

    /** The number of checks for silence since bytes last arrived. */
    private final AtomicInteger silentChecks = new AtomicInteger();

    /** The largest frame that the caller accepts; 0 until its first frame has arrived. */
    private volatile long callerFrameLimit;

    /** Creates a stream that accepts frames of up to {@code maxFrameBytes}. */
    public IncomingCallStream(
            SingleThreadScheduler scheduler,
            NetworkThreads threads,
            RequestDispatcher dispatcher,
            RpcService service,
            int maxFrameBytes,
            FrameStream.Accepted call,
            AcceptedConnection caller) {
        this.threads = threads;
        this.dispatcher = dispatcher;
        this.service = service;
        this.maxFrameBytes = maxFrameBytes;
        timers = new NetworkTaskScheduler(threads);
        this.call = call;
        this.caller = caller;
        // Treat a stream that has ended as writable, so that its queued replies are drained and their memory is freed.
        replies = new ResponseBatcher(threads.control, () -> call.isReady() || call.hasEnded(), this::send);
        long seconds = SILENCE_PERIOD.toSeconds();
        silenceChecks = scheduler.scheduleWithFixedDelay(this::checkSilence, seconds, seconds, TimeUnit.SECONDS);
        call.request();
    }

    private void checkSilence() {
        int silentPeriods = silentChecks.getAndIncrement();
        boolean stalled = silentPeriods > 0 && reservedBytes.get() > 0;
        if (stalled || (silentPeriods >= MAX_IDLE_PERIODS && pending.get() == 0)) {
            call.end(StatusCode.UNAVAILABLE.withText("the connection was idle"));
        }
    }

    @Override
    public void onBytes() {
        silentChecks.lazySet(0);
    }

    private static int reservation(int frameBytes) {
        return frameBytes > OutgoingCalls.MAX_BUNDLE_BYTES ? frameBytes : 0;
    }

    @Override
    public boolean admit(int frameBytes) {
        int bytes = reservation(frameBytes);
        if (bytes == 0) {
            return true;
        }
        if (!dispatcher.budget.add(bytes, bytes)) {
            dispatcher.budget.release(bytes);
            return false;
        }
        reservedBytes.addAndGet(bytes);
        return true;
    }

    @Override
    public void onSkipped(byte[] head) {
        try {
            CallPart refusal =
                    CallPart.reply(CallPart.firstNumberIn(head), RequestDispatcher.TOO_MANY_BYTES, true, null);
            dispatch(null, 0, () -> replies.send(List.of(refusal), true));
        } catch (IOException e) {
            call.end(StatusCode.INVALID_ARGUMENT.withText(e.getMessage()));
        }
    }

    @Override
    public void onMessage(byte[] frame) {
        try {
            List<CallPart> parts = CallPart.CODEC.decode(frame);
            if (callerFrameLimit == 0) {
                greet(parts);
            } else if (parts.size() == 1 && parts.get(0).isBundle()) {
                long firstNumber = parts.get(0).number();
                List<CallRequest> bundle = parts.get(0).bundle();
                dispatch(
                        service.handlesInline(bundle, frame.length) ? null : threads.handlers,
                        bundle.size(),
                        afterRelease(frame.length, () -> dispatchBundle(firstNumber, bundle)));
            } else {
                dispatch(threads.handlers, parts.size(), afterRelease(frame.length, () -> dispatchParts(parts)));
            }
        } catch (CodecException e) {
            call.end(StatusCode.INVALID_ARGUMENT.withText(e.getMessage()));
        }
    }

    /** Returns a task that ends the frame's reservation, and then dispatches its requests, which are counted anew. */
    private Runnable afterRelease(int frameBytes, Runnable dispatch) {
        int bytes = reservation(frameBytes);
        if (bytes == 0) {
            return dispatch;
        }
        reservedBytes.addAndGet(-bytes);
        return () -> {
            dispatcher.budget.release(bytes);
            dispatch.run();
        };
    }

    private void greet(List<CallPart> parts) throws CodecException {
        if (parts.size() != 1 || parts.get(0).number() <= 0) {
            throw new CodecException("CallParts.part", 0, "the first frame must state the caller's frame limit");
        }
        callerFrameLimit = parts.get(0).number();
        boolean keepalives = parts.get(0).refused();
        call.send(LazilySerializedPayload.of(CallPart.CODEC, List.of(CallPart.greeting(maxFrameBytes, keepalives))));
        call.request();
        if (keepalives) {
            sendKeepalive();
        }
    }

    private void sendKeepalive() {
        if (call.isReady()) {
            call.send(LazilySerializedPayload.EMPTY);
        }
        if (!silenceChecks.isCancelled()) {
            threads.timer.later(this::sendKeepalive, OutgoingCallStream.KEEPALIVE_MILLIS);
        }
    }

    private void dispatch(@Nullable Executor pool, int requests, Runnable handleAll) {
        pending.addAndGet(requests);
        threads.handle(
                pool,
                requests,
                () -> {
                    handleAll.run();
                    paused.set(true);
                    requestNextFrame();
                },
                () -> {});
    }

    private void dispatchParts(List<CallPart> requests) {
        Connection connection = call.caller();
        for (CallPart request : requests) {
            byte[] payload = request.payload();
            dispatcher.handle(
                    payload, connection, caller, service, new PartOutcome(request.number(), payload.length, null));
        }
    }

    private void dispatchBundle(long firstNumber, List<CallRequest> requests) {
        Connection connection = call.caller();
        BatchResponseCollector bundle =
                new BatchResponseCollector(firstNumber, requests, timers, parts -> replies.send(parts, true));
        CallRequest checked = null;
        RequestDispatcher.Handler handler = service;
        long number = firstNumber;
        for (CallRequest request : requests) {
            if (checked == null || request.kind() != checked.kind() || !request.hasSameParties(checked)) {
                checked = request;
                handler = service.handlerFor(request, connection);
            }
            byte[] payload = request.payload().array();
            dispatcher.handle(payload, connection, caller, handler, new PartOutcome(number++, payload.length, bundle));
        }
    }

    private void send(List<CallPart> frame) {
        call.send(LazilySerializedPayload.of(
                CallPart.CODEC,
                frame,
                () -> frame.forEach(part -> part.release().run())));
        requestNextFrame();
    }

    /** Resumes reading if all queued replies have been sent. */
    private void requestNextFrame() {
        if (replies.isEmpty() && call.isReady() && paused.compareAndSet(true, false)) {
            call.request();
        }
    }

    /** Converts a request's outcome into a response, and queues that response for the next frame. */
    private final class PartOutcome implements RequestDispatcher.Outcome {
        private final long number;
        private final int requestBytes;
        private final @Nullable BatchResponseCollector bundle;

        PartOutcome(long number, int requestBytes, @Nullable BatchResponseCollector bundle) {
            this.number = number;
            this.requestBytes = requestBytes;
            this.bundle = bundle;
        }

        @Override
        public void ended(
                CallStatus status, @Nullable LazilySerializedPayload response, boolean refused, Runnable release) {
            dispatcher.release(requestBytes);
            boolean last = pending.decrementAndGet() == 0;
            CallPart reply =
                    CallPart.reply(number, status, refused, response == null ? null : response.toByteArray(), release);
            if (reply.maxBytes() > callerFrameLimit) {
                CallStatus tooLong = StatusCode.UNKNOWN.withText("the reply of " + reply.payload().length
                        + " bytes exceeds the caller's limit of " + callerFrameLimit);
                reply = CallPart.reply(number, tooLong, false, null, release);
            }
            if (bundle == null) {
                replies.send(List.of(reply), last);
            } else {
                bundle.add(reply);
            }
        }

        @Override
        public void waits() {
            if (bundle != null) {
                bundle.waits(number);
            }
        }
    }

    @Override
    public void onReady() {
        replies.resume();
        requestNextFrame();
    }

    @Override
    public void onHalfClose() {
        call.end(CallStatus.OK);
    }

    @Override
    public void onComplete() {
        silenceChecks.cancel(false);
        dispatcher.budget.release(reservedBytes.getAndSet(0));
        replies.resume();
    }

    @Override
    public void onCancel() {
        onComplete();
    }
}
