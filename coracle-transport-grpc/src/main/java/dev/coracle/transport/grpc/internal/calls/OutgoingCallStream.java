package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.transport.grpc.CallException;
import dev.coracle.transport.grpc.internal.dial.Dialer;
import dev.coracle.transport.grpc.internal.frames.FrameConnection;
import dev.coracle.transport.grpc.internal.frames.FramedClientCall;
import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import dev.coracle.transport.grpc.internal.support.Watchdog;
import dev.coracle.transport.grpc.internal.wire.CallPart;
import dev.coracle.transport.grpc.internal.wire.Payload;
import dev.coracle.transport.grpc.internal.wire.Statuses;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The client side of a frame connection that carries requests to one node, many per frame. The client keeps using gRPC
 * until the node has acknowledged the stream. A stream that failed or became idle is never reused.
 */
final class OutgoingCallStream extends ClientCall.Listener<byte[]> {
    /** The delay before a new stream is tried, if the node did not accept this one. */
    private static final long RETRY_SECONDS = 10;

    private static final Duration MAX_IDLE = Duration.ofMinutes(1);

    /**
     * A request that waits for its reply. Sending it races with failing it: either it is sent, or the caller learns
     * that it was not sent, never both.
     */
    private static final class PendingCall {
        private enum Delivery {
            SENT,
            WITHDRAWN
        }

        final CompletableFuture<byte[]> future = new CompletableFuture<>();

        /** The number of frames received before the request was made. */
        final long framesBefore;

        private final AtomicReference<@Nullable Delivery> delivery = new AtomicReference<>();

        PendingCall(long framesBefore) {
            this.framesBefore = framesBefore;
        }

        /** Called before the request is written. Returns false if it must no longer be sent. */
        boolean maybeMarkSent() {
            return !future.isDone() && delivery.compareAndSet(null, Delivery.SENT);
        }

        /** Called before a failure is reported. Withdraws the request unless it has already been sent. */
        boolean mayHaveArrived() {
            return !delivery.compareAndSet(null, Delivery.WITHDRAWN) && delivery.get() == Delivery.SENT;
        }
    }

    /** The life cycle, in order. Only {@code OPEN} accepts new requests. */
    private enum State {
        OPENING,
        OPEN,
        /** Pending requests may still get their replies. */
        RETIRED,
        ENDED
    }

    private final NetworkThreads threads;
    private final Dialer dialer;
    private final long generation;
    private final String address;
    private final FramedClientCall call;
    private final int maxFrameBytes;
    private final CallBatcher requests;
    private final Map<Long, PendingCall> pending = new ConcurrentHashMap<>();
    private final AtomicLong numbers = new AtomicLong();
    private volatile State state = State.OPENING;

    /** Lets a timeout distinguish a slow request from a silent connection. */
    private volatile long receivedFrames;

    /** Whether a new stream may replace this one. */
    private volatile boolean replaceable;

    private final Watchdog idle;

    /** Creates a stream, which connects in {@link #begin}. */
    OutgoingCallStream(NetworkThreads threads, Dialer dialer, String address, SocketAddress remote, int maxFrameBytes) {
        this.threads = threads;
        this.dialer = dialer;
        generation = dialer.generation();
        this.address = address;
        this.maxFrameBytes = CallBatcher.frameLimit(maxFrameBytes);
        call = dialer.newFramedCall(remote, address, FrameConnection.CALLS, this.maxFrameBytes, Runnable::run);
        requests = new CallBatcher(threads.control, call::isReady, this::send);
        idle = new Watchdog(threads.timer, MAX_IDLE, this::retire);
    }

    /** Connects and sends this side's frame limit, which the node must acknowledge. */
    void begin() {
        call.start(this, new Metadata());
        call.request(1);
        call.sendMessage(Payload.of(CallPart.CODEC, List.of(CallPart.request(maxFrameBytes, new byte[0]))));
    }

    /** Whether new requests are accepted. */
    boolean isOpen() {
        return state == State.OPEN;
    }

    /** Whether a new stream may replace this one. */
    boolean isReplaceable() {
        return replaceable;
    }

    /**
     * Sends a request. Its future completes on a pool of {@link NetworkThreads}, and may be cancelled.
     *
     * @return null if this stream no longer accepts requests
     */
    @Nullable
    CompletableFuture<byte[]> call(byte[] request, Duration timeout) {
        if (generation != dialer.generation()) {
            retire();
        }
        PendingCall pendingCall = new PendingCall(receivedFrames);
        long number = numbers.incrementAndGet();
        // Register before reading the state: a thread that changes the state checks for pending requests afterwards.
        pending.put(number, pendingCall);
        if (state != State.OPEN) {
            pending.remove(number);
            endIfUnused();
            return null;
        }
        ScheduledFuture<?> timer = threads.atDeadline(timeout.toNanos(), () -> expire(pendingCall));
        var unused = pendingCall.future.whenComplete((reply, error) -> {
            timer.cancel(false);
            pending.remove(number);
            endIfUnused();
        });
        idle.progressed();
        requests.send(CallPart.request(number, request), pending.size() == 1);
        return pendingCall.future;
    }

    private void send(List<CallPart> frame) {
        List<CallPart> parts = new ArrayList<>();
        for (CallPart part : frame) {
            PendingCall pendingCall = pending.get(part.number());
            if (pendingCall != null && pendingCall.maybeMarkSent()) {
                parts.add(part);
            }
        }
        if (!parts.isEmpty()) {
            call.sendMessage(Payload.of(CallPart.CODEC, parts));
        }
    }

    private void expire(PendingCall pendingCall) {
        if (fail(pendingCall, Status.DEADLINE_EXCEEDED) && receivedFrames == pendingCall.framesBefore) {
            // Nothing has arrived since the request was made, so the connection may be dead.
            retire();
        }
    }

    /** Stops accepting requests, and closes the connection when none is pending. */
    private void retire() {
        advanceTo(State.RETIRED);
        replaceable = true;
        endIfUnused();
    }

    /** Moves to a later state, never to an earlier one. */
    private synchronized void advanceTo(State next) {
        state = next.compareTo(state) > 0 ? next : state;
    }

    private void endIfUnused() {
        if (state == State.RETIRED && pending.isEmpty()) {
            end();
        }
    }

    /** Closes the connection, which fails the pending requests. */
    void end() {
        idle.stop();
        call.cancel(null, null);
    }

    /** Fails a request. Returns false if it was already complete. */
    private boolean fail(PendingCall pendingCall, Status status) {
        return pendingCall.future.completeExceptionally(
                Statuses.toException(status, false, pendingCall.mayHaveArrived(), address));
    }

    @Override
    @SuppressWarnings("NonAtomicVolatileUpdate") // Frames are delivered sequentially.
    public void onMessage(byte[] frame) {
        receivedFrames++;
        call.request(1);
        if (state == State.OPENING) {
            advanceTo(State.OPEN);
            return;
        }
        List<CallPart> replies;
        try {
            replies = CallPart.CODEC.decode(frame);
        } catch (CodecException e) {
            onClose(Status.DATA_LOSS.withDescription("the reply is malformed: " + e.getMessage()), new Metadata());
            end();
            return;
        }
        // Remove them now: the connection may close next, which fails every request that is still pending.
        List<Runnable> completions = new ArrayList<>();
        for (CallPart reply : replies) {
            PendingCall pendingCall = pending.remove(reply.number());
            if (pendingCall != null) {
                completions.add(() -> complete(reply, pendingCall));
            }
        }
        threads.replies.execute(() -> completions.forEach(Runnable::run));
    }

    private void complete(CallPart reply, PendingCall pendingCall) {
        Status status = reply.status();
        if (status.isOk()) {
            pendingCall.future.complete(reply.payload());
        } else {
            CallException failure = Statuses.toException(status, reply.refused(), true, address);
            if (failure.isOtherCluster()) {
                // The host name may resolve to another address by now.
                retire();
            }
            pendingCall.future.completeExceptionally(failure);
        }
    }

    @Override
    public void onReady() {
        requests.resume();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        if (state == State.OPENING) {
            var unused = threads.timer.schedule(() -> replaceable = true, RETRY_SECONDS, TimeUnit.SECONDS);
        } else {
            replaceable = true;
        }
        advanceTo(State.ENDED);
        idle.stop();
        // The connection's status says nothing about the outcome of the requests already sent.
        Status reason = Status.UNAVAILABLE.withDescription(Statuses.text(status));
        threads.control.execute(() -> pending.values().forEach(pendingCall -> fail(pendingCall, reason)));
    }
}
