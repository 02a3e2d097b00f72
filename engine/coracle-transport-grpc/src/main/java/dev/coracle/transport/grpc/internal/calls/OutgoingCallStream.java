package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.transport.grpc.internal.bundles.OutgoingCalls;
import dev.coracle.transport.grpc.internal.dial.Dialer;
import dev.coracle.transport.grpc.internal.frames.FrameConnection;
import dev.coracle.transport.grpc.internal.frames.FramedClientCall;
import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import dev.coracle.transport.grpc.internal.support.ProgressWatchdog;
import dev.coracle.transport.grpc.internal.wire.CallPart;
import dev.coracle.transport.grpc.internal.wire.CallRequest;
import dev.coracle.transport.grpc.internal.wire.GrpcStatusTranslator;
import dev.coracle.transport.grpc.internal.wire.LazilySerializedPayload;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The client side of a connection that sends requests to one node in Coracle's own protocol, many per frame. Until the
 * node has accepted this stream, the client sends its requests through gRPC. A stream that failed or became idle is
 * never reused.
 */
final class OutgoingCallStream extends ClientCall.Listener<byte[]> implements OutgoingCalls.Link {
    /** The delay before a new stream is tried, if the node did not accept this one. */
    private static final long RETRY_SECONDS = 10;

    private static final Duration MAX_IDLE = Duration.ofMinutes(1);

    /**
     * The states of the stream, in the order in which it passes through them. The stream accepts new requests only in
     * state {@code OPEN}.
     */
    private enum State {
        OPENING,
        OPEN,
        /** The stream accepts no new requests, but pending requests may still get their responses. */
        RETIRED,
        ENDED
    }

    private final NetworkThreads threads;
    private final Dialer dialer;
    private final String address;
    private final long generation;
    private final FramedClientCall call;
    private final int maxFrameBytes;
    private final Runnable onCallEnded;
    private final OutgoingCalls calls;
    private final SendBatchingDelay filler = new SendBatchingDelay();

    private volatile State state = State.OPENING;

    /** Whether the client may open a new stream to the node in place of this one. */
    private volatile boolean replaceable;

    private final ProgressWatchdog idle;

    /**
     * Creates a stream, which connects in {@link #begin}.
     *
     * @param onCallEnded runs once for each request that {@link #call} has accepted, when that request ends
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
        this.address = address;
        generation = dialer.generation();
        this.maxFrameBytes = ResponseBatcher.frameLimit(maxFrameBytes);
        call = dialer.newFramedCall(remote, address, FrameConnection.CALLS, this.maxFrameBytes, Runnable::run);
        this.onCallEnded = onCallEnded;
        calls = new OutgoingCalls(address, this, new NetworkTaskScheduler(threads));
        idle = new ProgressWatchdog(threads.timer, MAX_IDLE, this::retire);
    }

    /**
     * Connects to the node and sends the maximum frame size that this client accepts. The stream is open once the node
     * has acknowledged that message.
     */
    void begin() {
        call.start(this, new Metadata());
        call.request(1);
        call.sendMessage(LazilySerializedPayload.of(CallPart.CODEC, List.of(CallPart.greeting(maxFrameBytes))));
    }

    /** Whether new requests are accepted. */
    boolean isOpen() {
        if (generation != dialer.generation()) {
            retire();
        }
        return state == State.OPEN;
    }

    /** Returns whether the client may open a new stream to the node in place of this one. */
    boolean isReplaceable() {
        return replaceable;
    }

    /**
     * Sends a request. The returned future completes on one of the {@link NetworkThreads}, and may be cancelled.
     *
     * @return null if the request was not sent, because the stream has ended since the caller checked {@link #isOpen}
     */
    @Nullable
    CompletableFuture<byte[]> call(CallRequest request, Duration timeout, boolean inBundle) {
        return calls.add(request, timeout.toNanos(), inBundle);
    }

    @Override
    public boolean isReady() {
        return call.isReady();
    }

    @Override
    public void awaitMore(LongSupplier queuedBytes, long fullBytes) {
        filler.await(queuedBytes, fullBytes);
    }

    @Override
    public void send(List<CallPart> frame) {
        idle.progressed();
        call.sendMessage(LazilySerializedPayload.of(CallPart.CODEC, frame));
    }

    @Override
    public void onCallEnded() {
        onCallEnded.run();
        endIfUnused();
    }

    /** Stops accepting requests, and closes the connection when none is pending. */
    @Override
    public void retire() {
        advanceTo(State.RETIRED);
        replaceable = true;
        endIfUnused();
    }

    /**
     * Stops using this connection, which seems to be dead. Also discards the gRPC channel to the same address, because
     * whatever broke this connection, such as a firewall, has probably broken that channel as well.
     */
    @Override
    public void onSilence() {
        if (state == State.OPEN) {
            dialer.forget(address);
        }
        retire();
    }

    /** Moves to a later state, never to an earlier one. */
    private synchronized void advanceTo(State next) {
        state = next.compareTo(state) > 0 ? next : state;
    }

    private void endIfUnused() {
        if (state == State.RETIRED && calls.maybeClose()) {
            end();
        }
    }

    /** Closes the connection, which fails the pending requests. */
    void end() {
        idle.stop();
        call.cancel(null, null);
    }

    @Override
    public void onMessage(byte[] frame) {
        call.request(1);
        List<CallPart> replies;
        try {
            replies = CallPart.CODEC.decode(frame);
        } catch (CodecException e) {
            onClose(Status.DATA_LOSS.withDescription("the reply is malformed: " + e.getMessage()), new Metadata());
            end();
            return;
        }
        if (state == State.OPENING) {
            if (replies.size() == 1 && replies.get(0).isBundle()) {
                calls.allowBundles(replies.get(0).number());
            }
            advanceTo(State.OPEN);
            return;
        }
        boolean inline = threads.completesBundlesInline && calls.answersBundles(replies);
        threads.handle(
                inline ? null : threads.replies,
                replies.size(),
                calls.receive(replies),
                inline ? calls::flush : calls::resume);
    }

    @Override
    public void onReady() {
        calls.resume();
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
        // Use only the text of the closing status, not its code. The code describes the connection, and does not tell
        // whether the requests already sent were executed.
        threads.control.execute(() -> calls.failAll(GrpcStatusTranslator.text(status)));
    }
}
