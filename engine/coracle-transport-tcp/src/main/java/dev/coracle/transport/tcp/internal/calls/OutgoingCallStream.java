package dev.coracle.transport.tcp.internal.calls;

import dev.coracle.codec.CodecException;
import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.internal.bundles.OutgoingCalls;
import dev.coracle.transport.tcp.internal.dial.Dialer;
import dev.coracle.transport.tcp.internal.frames.ClientFrameStream;
import dev.coracle.transport.tcp.internal.frames.FrameConnection;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.support.ProgressWatchdog;
import dev.coracle.transport.tcp.internal.tls.TlsFailureMessages;
import dev.coracle.transport.tcp.internal.wire.CallFailures;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The client side of a frame connection that sends requests to one node, many per frame. Requests wait until the node
 * has responded to the greeting, so they have certainly not been sent if the connection cannot be opened. A stream that
 * failed or became idle is never reused.
 */
final class OutgoingCallStream implements ClientFrameStream.Listener, OutgoingCalls.Link {
    /** Handles the events of a client's streams. */
    interface Owner {
        /** Called once for each request that {@link #call} has accepted, when that request ends. */
        void onCallEnded();

        void onOpened(String address, @Nullable SocketAddress remote);

        /** Returns the caller that tries a node that has closed a connection without a greeting, or null if there is none. */
        @Nullable
        UnaryCaller fallback();
    }

    private static final Duration MAX_IDLE = Duration.ofMinutes(1);
    private static final long GREETING_MILLIS = 10_000;

    static final long KEEPALIVE_MILLIS = 500;
    private static final int MAX_MISSED_KEEPALIVES = 4;

    // The backoff is short, because requests wait for it, and a failover waits for them.
    private static final long FIRST_BACKOFF_MILLIS = 5;
    private static final long MAX_BACKOFF_MILLIS = 80;

    private final NetworkThreads threads;
    private final Dialer dialer;
    private final String address;
    private final long generation;
    private final ClientFrameStream call;
    private final int maxFrameBytes;
    private final Owner owner;
    private final OutgoingCalls calls;
    private final SendBatchingDelay filler = new SendBatchingDelay();
    private final ProgressWatchdog idle;
    private final AtomicBoolean ended = new AtomicBoolean();

    /** The delay before the next stream to the same address connects, if this one cannot be opened. */
    private final long backoffMillis;

    /** The time before which the next stream must not connect. */
    private volatile long retryNanos = NetworkThreads.nanoTime();

    /** If this stream is for large requests, supplies the one for small requests to the same address. */
    private final @Nullable Supplier<@Nullable OutgoingCallStream> sibling;

    /** Whether a frame has arrived since the last check for keepalives. */
    private volatile boolean heard;

    /** Whether only a part of the latest frame has arrived. */
    private volatile boolean isInFrame;

    private volatile boolean greeted;

    /** Whether the stream accepts no new requests. Pending requests may still get their responses. */
    private volatile boolean retired;

    /**
     * Creates a stream, which connects after the backoff of its predecessor.
     *
     * @throws IllegalArgumentException if the address is not {@code host:port}
     */
    OutgoingCallStream(
            NetworkThreads threads,
            Dialer dialer,
            String address,
            int maxFrameBytes,
            Owner owner,
            @Nullable OutgoingCallStream predecessor,
            @Nullable Supplier<@Nullable OutgoingCallStream> sibling) {
        this.sibling = sibling;
        this.threads = threads;
        this.dialer = dialer;
        this.address = address;
        generation = dialer.generation();
        this.maxFrameBytes = ResponseBatcher.frameLimit(maxFrameBytes);
        call = dialer.newStream(address, null, FrameConnection.CALLS, this.maxFrameBytes, Runnable::run);
        this.owner = owner;
        calls = new OutgoingCalls(address, this, new NetworkTaskScheduler(threads));
        idle = new ProgressWatchdog(threads.timer, MAX_IDLE, this::retire);
        long waitNanos = predecessor == null ? 0 : predecessor.retryNanos - NetworkThreads.nanoTime();
        if (predecessor == null || waitNanos <= 0) {
            backoffMillis = FIRST_BACKOFF_MILLIS;
            threads.timer.later(this::connect, 0);
        } else {
            backoffMillis = Math.min(2 * predecessor.backoffMillis, MAX_BACKOFF_MILLIS);
            threads.timer.later(this::connect, TimeUnit.NANOSECONDS.toMillis(waitNanos));
        }
    }

    private void connect() {
        call.onPartialFrame(() -> {
            isInFrame = true;
            calls.onPartialFrame();
        });
        call.request();
        call.send(
                LazilySerializedPayload.of(CallPart.CODEC, List.of(CallPart.greeting(maxFrameBytes, sibling != null))));
        call.start(this);
        threads.timer.later(
                () -> {
                    if (!greeted) {
                        end("it has not responded to a new connection for " + GREETING_MILLIS + " ms");
                    }
                },
                GREETING_MILLIS);
    }

    /** Returns whether the stream accepts no new requests. */
    boolean isRetired() {
        if (generation != dialer.generation()) {
            retire();
        }
        return retired;
    }

    boolean isReceiving(long withinNanos) {
        return greeted && calls.isReceiving(withinNanos);
    }

    /** Returns whether the stream has no further use, not even to delay its successor. */
    boolean isObsolete() {
        return retired && NetworkThreads.nanoTime() - retryNanos >= 0;
    }

    /**
     * Sends a request. The returned future completes on one of the {@link NetworkThreads}, and may be cancelled.
     *
     * @return null if the request was not accepted, because the stream is retired
     */
    @Nullable
    CompletableFuture<byte[]> call(CallRequest request, Duration timeout, boolean inBundle) {
        return isRetired() ? null : calls.add(request, timeout.toNanos(), inBundle);
    }

    @Override
    public boolean isReady() {
        return greeted && call.isReady();
    }

    @Override
    public void awaitMore(LongSupplier queuedBytes, long fullBytes) {
        filler.await(queuedBytes, fullBytes);
    }

    @Override
    public void send(List<CallPart> frame) {
        idle.progressed();
        call.send(LazilySerializedPayload.of(CallPart.CODEC, frame));
    }

    @Override
    public void onCallEnded() {
        owner.onCallEnded();
        endIfUnused();
    }

    /** Stops accepting requests, and closes the connection when none is pending. */
    @Override
    public void retire() {
        retired = true;
        endIfUnused();
    }

    /**
     * Stops using all connections to the address, because whatever broke this one, such as a firewall, has probably
     * broken the others as well.
     */
    @Override
    public void onSilence() {
        if (greeted && !retired) {
            dialer.forget(address);
        }
    }

    private void endIfUnused() {
        if (retired && calls.maybeClose()) {
            end("the connection was closed");
        }
    }

    /** Closes the connection, and fails the pending requests. */
    void end(String reason) {
        end(() -> calls.failAll(reason));
    }

    private void end(Runnable endRequests) {
        retired = true;
        if (ended.compareAndSet(false, true)) {
            idle.stop();
            call.cancel();
            threads.control.execute(endRequests);
        }
    }

    @Override
    public void onMessage(byte[] frame) {
        call.request();
        heard = true;
        isInFrame = false;
        if (greeted && frame.length == 0) {
            return;
        }
        List<CallPart> replies;
        try {
            replies = CallPart.CODEC.decode(frame);
        } catch (CodecException e) {
            end("the reply is malformed: " + e.getMessage());
            return;
        }
        if (!greeted) {
            onGreeting(replies);
            return;
        }
        boolean inline = frame.length <= threads.maxInlineResponseBytes && calls.answersBundles(replies);
        threads.handle(
                inline ? null : threads.replies,
                replies.size(),
                calls.receive(replies),
                inline ? calls::flush : calls::resume);
    }

    private void onGreeting(List<CallPart> parts) {
        if (parts.size() != 1 || !parts.get(0).isBundle()) {
            end("it speaks another protocol, or runs a release that is too old");
            return;
        }
        calls.allowBundles(parts.get(0).number());
        greeted = true;
        owner.onOpened(address, call.remoteAddress());
        calls.flush();
        if (sibling != null && parts.get(0).refused()) {
            checkKeepalives(sibling, 0);
        }
    }

    /**
     * Closes this connection if it alone is silent, so that its requests can be retried. A keepalive does not count as
     * missed if the other connection is silent too, or may be filling a slow link. Nor does it count during a frame,
     * because congestion can stall a large response for seconds.
     */
    private void checkKeepalives(Supplier<@Nullable OutgoingCallStream> sibling, int missedBefore) {
        long withinNanos = TimeUnit.MILLISECONDS.toNanos(KEEPALIVE_MILLIS);
        OutgoingCallStream other = sibling.get();
        boolean otherWorks = other != null && other.takeHeard() && !other.isReceiving(withinNanos);
        int missed = takeHeard() || isInFrame ? 0 : missedBefore + (otherWorks ? 1 : 0);
        if (missed == MAX_MISSED_KEEPALIVES) {
            end("the connection for large requests has gone silent");
        } else if (!ended.get()) {
            threads.timer.later(() -> checkKeepalives(sibling, missed), KEEPALIVE_MILLIS);
        }
    }

    private boolean takeHeard() {
        boolean result = heard;
        heard = false;
        return result;
    }

    @Override
    public void onReady() {
        calls.resume();
    }

    @Override
    public void onClose(CallStatus status) {
        if (greeted) {
            // Use only the text of the status. Its code describes the connection, and does not tell whether the
            // requests already sent were executed.
            end(CallFailures.text(status));
            return;
        }
        retryNanos = NetworkThreads.nanoTime() + TimeUnit.MILLISECONDS.toNanos(backoffMillis);
        dialer.checkLinkage(status);
        UnaryCaller fallback = owner.fallback();
        CallException unlinked = threads.linkageFailure(false);
        if (unlinked != null) {
            end(() -> calls.handOver((request, timeout) -> CompletableFuture.failedFuture(unlinked)));
        } else if (fallback != null && call.wasConnected() && !TlsFailureMessages.isAboutCertificate(status.cause())) {
            end(() -> calls.handOver((request, timeout) -> fallback.call(address, request, timeout, () -> {})));
        } else {
            end(() -> calls.failAll(status));
        }
    }
}
