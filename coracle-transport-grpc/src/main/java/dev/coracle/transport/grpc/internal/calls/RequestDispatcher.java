package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.transport.grpc.CallHandler;
import dev.coracle.transport.grpc.Connection;
import dev.coracle.transport.grpc.internal.frames.FrameConnection;
import dev.coracle.transport.grpc.internal.port.AcceptedConnection;
import dev.coracle.transport.grpc.internal.wire.Payload;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Serves single requests, of all kinds together no more than a limit at a time, with gRPC and without. */
public final class RequestDispatcher {
    /** Goes with a status that a node answers, so that it cannot be taken for one that gRPC made on the way. */
    static final Metadata.Key<String> REFUSED = Metadata.Key.of("coracle-refused", Metadata.ASCII_STRING_MARSHALLER);

    /** Goes with an answer of a node that takes requests in frames, too ({@link FrameConnection#CALLS}). */
    static final Metadata.Key<String> FRAMES = Metadata.Key.of("coracle-frames", Metadata.ASCII_STRING_MARSHALLER);

    /** Added to the headers of a call that must be refused because too many wait for a handler's thread. */
    public static final Metadata.Key<String> BUSY = Metadata.Key.of("coracle-busy", Metadata.ASCII_STRING_MARSHALLER);

    private final int maxCalls;

    /** The limit with the room that is kept for members. */
    private final long maxCallsWithReserve;

    private final Status tooMany;
    private final int maxRequestBytes;
    private final int maxResponseBytes;
    private final boolean takesFrames;
    private final AtomicInteger calls = new AtomicInteger();

    /** @param takesFrames whether answers say that requests may come in frames */
    public RequestDispatcher(int maxCalls, int maxRequestBytes, int maxResponseBytes, boolean takesFrames) {
        this.takesFrames = takesFrames;
        this.maxCalls = maxCalls;
        maxCallsWithReserve = maxCalls + maxCalls / 4L;
        tooMany = Status.RESOURCE_EXHAUSTED.withDescription(
                "more than " + maxCalls + " requests are waiting for their answers");
        this.maxRequestBytes = maxRequestBytes;
        this.maxResponseBytes = maxResponseBytes;
    }

    /** Takes the answer to one request; what comes after the first is ignored. Any thread may call. */
    public interface Reply {
        /**
         * Applies the limits that depend on the caller, before anything is done. Returns false if it refused the request.
         *
         * @param member whether another member calls
         * @param essential see {@link CallHandler#isEssential}
         */
        boolean admit(boolean member, boolean essential);

        void done(Payload response);

        /** See {@link CallHandler.Responder#answerOrRepeat}. */
        void doneOrRepeat(Payload response, Duration patience);

        /** Nothing was done. */
        void refused(Status status);

        /** It is not known whether it was done. */
        void failed(Status status);
    }

    /** What a method does. */
    public interface Handler {
        /** Answers now or later. An exception is told to the caller: that the bytes are damaged, or that it failed. */
        void handle(byte[] request, Connection connection, Reply reply) throws CodecException;
    }

    /** Takes what came of a request. */
    interface Outcome {
        /**
         * Ends the request.
         *
         * @param response the answer; null if there is none, as the status tells
         * @param refused whether nothing was done
         * @param release to be run once, when the answer has been written to the socket or discarded
         */
        void ended(Status status, @Nullable Payload response, boolean refused, Runnable release);
    }

    /** A method that gRPC can call. */
    public ServerCallHandler<byte[], Payload> method(Handler handler) {
        return anySize(limited(handler));
    }

    /** Handles a request that came without gRPC. */
    void handle(
            byte[] bytes,
            Connection connection,
            @Nullable AcceptedConnection visitor,
            Handler handler,
            Outcome outcome) {
        int open = calls.incrementAndGet();
        IncomingRequest request =
                newRequest(limited(handler), connection, visitor, open, (status, response, refused, release) -> {
                    calls.decrementAndGet();
                    outcome.ended(status, response, refused, release);
                });
        if (open <= maxCallsWithReserve) {
            request.handle(bytes);
        } else {
            request.refused(tooMany);
        }
    }

    private IncomingRequest newRequest(
            Handler handler, Connection connection, @Nullable AcceptedConnection visitor, int open, Outcome outcome) {
        return new IncomingRequest(
                handler, connection, visitor, open > maxCalls ? tooMany : null, maxResponseBytes, outcome);
    }

    private Handler limited(Handler handler) {
        return (request, connection, reply) -> {
            if (request.length > maxRequestBytes) {
                reply.refused(Status.RESOURCE_EXHAUSTED.withDescription(
                        "the request of " + request.length + " bytes is more than the limit of " + maxRequestBytes));
            } else {
                handler.handle(request, connection, reply);
            }
        };
    }

    /** A method whose requests may be as long as the port allows. */
    public ServerCallHandler<byte[], Payload> anySize(Handler handler) {
        return (call, headers) -> {
            int open = calls.incrementAndGet();
            if (open > maxCallsWithReserve || headers.containsKey(BUSY)) {
                calls.decrementAndGet();
                call.close(tooMany, refusal());
                return new ServerCall.Listener<>() {};
            }
            // One more than there may be, so that a second request is seen as an error.
            call.request(2);
            return new Exchange(call, handler, open);
        };
    }

    private static Metadata refusal() {
        Metadata trailers = new Metadata();
        trailers.put(REFUSED, "1");
        return trailers;
    }

    private final class Exchange extends ServerCall.Listener<byte[]> {
        private final ServerCall<byte[], Payload> call;
        private final IncomingRequest answering;

        /** Completes when gRPC holds nothing of the answer any more. */
        private final CompletableFuture<Boolean> over = new CompletableFuture<>();

        private byte @Nullable [] request;
        private boolean surplus;

        Exchange(ServerCall<byte[], Payload> call, Handler handler, int open) {
            this.call = call;
            Attributes attributes = call.getAttributes();
            answering = newRequest(
                    handler,
                    AcceptedConnection.describe(attributes),
                    attributes.get(AcceptedConnection.KEY),
                    open,
                    this::end);
        }

        @Override
        public void onMessage(byte[] bytes) {
            surplus = request != null;
            request = bytes;
        }

        @Override
        public void onHalfClose() {
            byte[] bytes = request;
            request = null;
            if (bytes == null || surplus) {
                answering.refused(Status.INVALID_ARGUMENT.withDescription("a call has one request"));
            } else {
                answering.handle(bytes);
            }
        }

        private void end(Status status, @Nullable Payload response, boolean refused, Runnable release) {
            var unused = over.thenRun(release);
            if (over.isDone()) {
                return;
            }
            Metadata trailers = refused ? refusal() : new Metadata();
            if (takesFrames) {
                trailers.put(FRAMES, "1");
            }
            try {
                if (response != null) {
                    call.sendHeaders(new Metadata());
                    call.sendMessage(response);
                }
                call.close(status, trailers);
            } catch (RejectedExecutionException e) {
                // The port was closed, and the caller's connection with it.
            }
        }

        @Override
        public void onComplete() {
            over.complete(true);
            calls.decrementAndGet();
        }

        @Override
        public void onCancel() {
            onComplete();
            answering.failed(Status.CANCELLED);
        }
    }
}
