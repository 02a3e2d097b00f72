package dev.coracle.transport.tcp.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.transport.tcp.internal.port.AcceptedConnection;
import dev.coracle.transport.tcp.internal.port.GroupRequestQuota;
import dev.coracle.transport.tcp.internal.port.RequestMemoryLimiter;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Passes incoming requests to their handlers. It enforces one limit on pending requests, which is shared by all methods
 * and by both protocols (frames and gRPC).
 */
public final class RequestDispatcher {

    public static final CallStatus TOO_MANY_BYTES = StatusCode.RESOURCE_EXHAUSTED.withText(
            "too many bytes of requests are pending: send fewer large requests concurrently, or raise the node's heap");

    private final int maxCalls;

    /** The maximum number of pending requests, including the extra capacity that is reserved for cluster members. */
    private final long maxCallsWithReserve;

    public final CallStatus tooMany;
    private final int maxRequestBytes;
    private final int maxResponseBytes;
    public final RequestMemoryLimiter budget;
    private final AtomicInteger calls = new AtomicInteger();
    private final IncomingRequest.Shares shares = this::maybeTake;

    public RequestDispatcher(int maxCalls, int maxRequestBytes, int maxResponseBytes, RequestMemoryLimiter budget) {
        this.budget = budget;
        this.maxCalls = maxCalls;
        maxCallsWithReserve = maxCalls + maxCalls / 4L;
        tooMany = StatusCode.RESOURCE_EXHAUSTED.withText("more than " + maxCalls + " requests are pending");
        this.maxRequestBytes = maxRequestBytes;
        this.maxResponseBytes = maxResponseBytes;
    }

    /** Completes one request. Only the first completion counts. Thread-safe. */
    public interface Reply {
        /**
         * Checks the request against the limits that apply to its kind of caller, and refuses the request if a limit is
         * exceeded. Must be called before the request is executed.
         *
         * @param member whether the caller is a cluster member
         * @param essential whether the request is needed to operate the cluster; see {@link CallHandler#isEssential}
         * @return false if the request has been refused
         */
        boolean admit(boolean member, boolean essential);

        /**
         * Charges the request to its Raft group's quota of pending requests until it completes, or refuses the request
         * if the quota is used up.
         *
         * @return false if the request has been refused
         */
        boolean admit(GroupRequestQuota share, int bytes);

        void done(LazilySerializedPayload response);

        /**
         * Completes a query with the given response. If too many responses are waiting to be written, this response may
         * be discarded and the query run again later; see {@link CallHandler.Responder#answerOrRepeat}.
         */
        void doneOrRetry(LazilySerializedPayload response, Duration timeout);

        /**
         * Signals that the response may take a long time, so that the other responses in its batch need not wait for
         * it.
         */
        void waits();

        /** Reports that the request was not executed. */
        void refused(CallStatus status);

        /** Reports that the request has failed, and may or may not have been executed. */
        void failed(CallStatus status);
    }

    /** Handles the requests for one RPC method. */
    public interface Handler {
        /**
         * Handles a request, and completes {@code reply} now or later. If this method throws a {@code CodecException},
         * the caller is told that the request was refused. If it throws any other exception, the caller is told that
         * the outcome is unknown.
         */
        void handle(byte[] request, Connection connection, Reply reply) throws CodecException;
    }

    /** Sends the outcome of a request to the caller. */
    public interface Outcome {
        /**
         * Called once, when the request is complete.
         *
         * @param response the reply, or null if the status is an error
         * @param refused whether the request was certainly not executed
         * @param release must be run once, when the reply has been written to the socket or discarded
         */
        void ended(CallStatus status, @Nullable LazilySerializedPayload response, boolean refused, Runnable release);

        /** Called when the handler signals that the response may take a long time. */
        default void waits() {}
    }

    /**
     * Handles a request that has arrived in a frame. The given {@code Outcome} must call {@link #release} when the
     * request completes.
     */
    void handle(
            byte[] bytes,
            Connection connection,
            @Nullable AcceptedConnection caller,
            Handler handler,
            Outcome outcome) {
        int pending = calls.incrementAndGet();
        int size = bytes.length;
        boolean fits = budget.add(size, size);
        IncomingRequest request = newRequest(handler, connection, caller, pending, outcome);
        if (!fits || pending > maxCallsWithReserve) {
            request.refused(fits ? tooMany : TOO_MANY_BYTES);
        } else if (size > maxRequestBytes) {
            request.refused(tooLarge(size));
        } else {
            request.handle(bytes);
        }
    }

    /**
     * Admits a request whose bytes have yet to arrive, or returns null if too many are pending. The caller must count the
     * bytes itself, and {@link #release} an admitted request with the size 0.
     */
    public @Nullable IncomingRequest begin(
            Handler handler, Connection connection, @Nullable AcceptedConnection caller, Outcome outcome) {
        int pending = calls.incrementAndGet();
        if (pending > maxCallsWithReserve) {
            calls.decrementAndGet();
            return null;
        }
        return newRequest(handler, connection, caller, pending, outcome);
    }

    /** Releases the capacity that was reserved for a request of the given size. */
    public void release(int size) {
        calls.decrementAndGet();
        budget.release(size);
    }

    private IncomingRequest newRequest(
            Handler handler, Connection connection, @Nullable AcceptedConnection caller, int pending, Outcome outcome) {
        return new IncomingRequest(
                handler, connection, caller, pending > maxCalls ? tooMany : null, shares, maxResponseBytes, outcome);
    }

    private boolean maybeTake(GroupRequestQuota share, int bytes, boolean reserved) {
        long limit = reserved ? maxCallsWithReserve : maxCalls;
        return share.maybeTake(bytes, limit - calls.get(), limit, budget.freeBytes(), budget.maxBytes());
    }

    /** Wraps a handler so that it enforces the limit on the size of a request. */
    public Handler limited(Handler handler) {
        return (request, connection, reply) -> {
            if (request.length > maxRequestBytes) {
                reply.refused(tooLarge(request.length));
            } else {
                handler.handle(request, connection, reply);
            }
        };
    }

    private CallStatus tooLarge(int size) {
        return StatusCode.RESOURCE_EXHAUSTED.withText(
                "the request of " + size + " bytes is more than the limit of " + maxRequestBytes);
    }
}
