package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.node.transport.Burst;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The client side of a frame connection that carries requests to one node, many per frame. The client keeps using gRPC
 * until the node has acknowledged the stream. A stream that failed or became idle is never reused.
 */
final class OutgoingCallStream extends ClientCall.Listener<byte[]> {
    /** The delay before a new stream is tried, if the node did not accept this one. */
    private static final long RETRY_SECONDS = 10;

    private static final Duration MAX_IDLE = Duration.ofMinutes(1);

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
    private final PendingCalls pending;
    private volatile State state = State.OPENING;

    /** Lets a timeout distinguish a slow request from a silent connection. */
    private volatile long receivedFrames;

    /** Whether the last frame had several replies, whose callers are likely to come back together. */
    private volatile boolean batched;

    /** Whether a new stream may replace this one. */
    private volatile boolean replaceable;

    private final Watchdog idle;

    /**
     * Creates a stream, which connects in {@link #begin}.
     *
     * @param onCallEnded runs once for each {@link #call}, also for one that is not accepted
     */
    OutgoingCallStream(
            NetworkThreads threads,
            Dialer dialer,
            String address,
            SocketAddress remote,
            int maxFrameBytes,
            Runnable onCallEnded) {
        this.threads = threads;
        this.dialer = dialer;
        generation = dialer.generation();
        this.address = address;
        this.maxFrameBytes = CallBatcher.frameLimit(maxFrameBytes);
        call = dialer.newFramedCall(remote, address, FrameConnection.CALLS, this.maxFrameBytes, Runnable::run);
        requests = new CallBatcher(threads.control, call::isReady, this::send);
        pending = new PendingCalls(threads, this::expire, () -> {
            onCallEnded.run();
            endIfUnused();
        });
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
        // Register before reading the state: a thread that changes the state checks for pending requests afterwards.
        PendingCalls.Call pendingCall = pending.add(receivedFrames, timeout.toNanos());
        if (state != State.OPEN) {
            pendingCall.cancel(false);
            return null;
        }
        requests.send(CallPart.request(pendingCall.number, request), !batched && pending.size() == 1);
        return pendingCall;
    }

    private void send(List<CallPart> frame) {
        idle.progressed();
        List<CallPart> parts = new ArrayList<>(frame.size());
        for (CallPart part : frame) {
            PendingCalls.Call pendingCall = pending.get(part.number());
            if (pendingCall != null && pendingCall.maybeMarkSent()) {
                parts.add(part);
            }
        }
        if (!parts.isEmpty()) {
            call.sendMessage(Payload.of(CallPart.CODEC, parts));
        }
    }

    private void expire(PendingCalls.Call pendingCall) {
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
        if (state == State.RETIRED && pending.size() == 0) {
            end();
        }
    }

    /** Closes the connection, which fails the pending requests. */
    void end() {
        idle.stop();
        call.cancel(null, null);
    }

    /** Fails a request. Returns false if it was already complete. */
    private boolean fail(PendingCalls.Call pendingCall, Status status) {
        return pendingCall.completeExceptionally(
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
        batched = replies.size() > 1;
        List<Runnable> completions = new ArrayList<>(replies.size());
        for (CallPart reply : replies) {
            PendingCalls.Call pendingCall = pending.get(reply.number());
            if (pendingCall != null) {
                pendingCall.replied = true;
                completions.add(() -> complete(reply, pendingCall));
            }
        }
        threads.replies.execute(() -> Burst.run(completions.size(), () -> completions.forEach(Runnable::run)));
    }

    private void complete(CallPart reply, PendingCalls.Call pendingCall) {
        if (reply.isOk()) {
            pendingCall.complete(reply.payload());
        } else {
            CallException failure = Statuses.toException(reply.status(), reply.refused(), true, address);
            if (failure.isOtherCluster()) {
                // The host name may resolve to another address by now.
                retire();
            }
            pendingCall.completeExceptionally(failure);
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
        threads.control.execute(() -> pending.forEach(pendingCall -> {
            if (!pendingCall.replied) {
                fail(pendingCall, reason);
            }
        }));
    }
}
