package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.transport.grpc.CallException;
import dev.coracle.transport.grpc.internal.wire.GrpcStatusTranslator;
import io.grpc.Status;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Limits, per address, the number of unary gRPC calls that the node may not have read yet. Further requests are queued
 * here, and are sent over a frame connection (Coracle's own protocol, without gRPC) instead if one opens in the
 * meantime. Thread-safe; no request is sent or completed while the lock is held.
 *
 * <p>The limit is needed because a unary call costs the node's network thread far more than a request in a frame.
 * Without it, a busy client that has lost its frame connection would keep the node from serving anyone else.
 *
 * <p>A response confirms that the node has also read all earlier calls. Long polls may get no response for a long time,
 * so when requests are queued, this class sends a probe: a call that the node answers immediately. Calls that the node
 * has read but not answered therefore do not count toward the limit.
 */
final class UnaryCallLimiter {
    static final int MAX_UNCONFIRMED = 512;

    private static final int MAX_ADDRESSES = 256;

    /**
     * A request that can be sent either over Coracle's own framed protocol or as a unary gRPC call.
     *
     * <p>A request that has waited in the queue is still sent with its full timeout, and a separate timer cancels it at
     * its original deadline. The remaining time could be very short, and a call that timed out so quickly could make a
     * healthy connection look dead.
     */
    interface Request {
        /**
         * Sends the request over Coracle's own framed protocol instead of gRPC. Returns null without sending if that is
         * not possible now.
         */
        @Nullable
        CompletableFuture<byte[]> maybeSendInFrame();

        CompletableFuture<byte[]> sendUnary();
    }

    /** Runs a task after a delay, or earlier if the transport closes. */
    interface Deadlines {
        Future<?> schedule(long delayNanos, Runnable task);
    }

    private final Deadlines deadlines;
    private final Executor control;
    private final Executor replies;
    private final Function<String, CompletableFuture<?>> probe;
    private final Runnable onUnsent;

    /**
     * The flow-control window for each address, least recently used first. A window that is removed from this map gets
     * no new requests. The map's monitor also guards the state of all windows.
     */
    private final Map<String, Window> windows = new LinkedHashMap<>(16, 0.75f, true);

    /**
     * Creates a limiter for unary calls.
     *
     * @param control the executor that sends queued requests; its threads must not be blocked
     * @param replies the executor that runs response callbacks, which may block
     * @param probe sends a call to the given address that the receiving node answers immediately
     * @param onUnsent runs for each request that ends while it is still queued
     */
    UnaryCallLimiter(
            Deadlines deadlines,
            Executor control,
            Executor replies,
            Function<String, CompletableFuture<?>> probe,
            Runnable onUnsent) {
        this.deadlines = deadlines;
        this.control = control;
        this.replies = replies;
        this.probe = probe;
        this.onUnsent = onUnsent;
    }

    /**
     * Sends a request, or queues it if the node may still have too many earlier calls to read. The caller must bound
     * the queue, and may cancel the future.
     */
    CompletableFuture<byte[]> call(String address, Duration timeout, Request request) {
        Window window;
        WaitingCall waiting = null;
        long number = 0;
        synchronized (windows) {
            window = windows.computeIfAbsent(address, Window::new);
            if (windows.size() > MAX_ADDRESSES) {
                windows.remove(windows.keySet().iterator().next());
            }
            if (window.hasRoom() && window.queue.isEmpty() && !window.sending) {
                number = window.countCall();
            } else {
                waiting = new WaitingCall(window, request, timeout.toNanos());
                window.queue.add(waiting);
            }
        }
        if (waiting == null) {
            return window.sendUnary(number, request);
        }
        window.resume();
        return waiting;
    }

    /**
     * Discards the flow-control state for an address. Called when later requests to that address will use a new
     * connection.
     */
    void forget(String address) {
        synchronized (windows) {
            windows.remove(address);
        }
    }

    private static boolean isGivenUp(@Nullable Throwable failure) {
        return failure instanceof CancellationException
                || (failure instanceof CallException call && call.kind() == CallException.Kind.DEADLINE);
    }

    /** The flow-control state of the unary calls to one address. */
    private final class Window {
        private final String address;

        /** The waiting requests, oldest first. The thread that removes a request must send or complete it. */
        private final Set<WaitingCall> queue = new LinkedHashSet<>();

        /**
         * The sequence number of the most recently started call. It is at most {@link #MAX_UNCONFIRMED} ahead of the
         * last call that the node is known to have read ({@link #confirmed}).
         */
        private long started;

        /**
         * The highest sequence number such that all calls up to it have been read by the node, or were sent on a
         * connection that has ended.
         */
        private long confirmed;

        /** Whether connecting to the address has failed. If so, this object no longer accepts or sends requests. */
        private boolean failed;

        /** Whether a thread is sending the queued requests. No other thread starts a call meanwhile. */
        private boolean sending;

        private boolean probing;

        Window(String address) {
            this.address = address;
        }

        private boolean hasRoom() {
            return started - confirmed < MAX_UNCONFIRMED;
        }

        private boolean hasWork() {
            return !failed && !queue.isEmpty();
        }

        long countCall() {
            synchronized (windows) {
                if (!hasRoom()) {
                    throw new IllegalStateException("the window of calls to " + address + " is full");
                }
                return ++started;
            }
        }

        CompletableFuture<byte[]> sendUnary(long number, Request request) {
            CompletableFuture<byte[]> reply;
            try {
                reply = request.sendUnary();
            } catch (IllegalArgumentException e) {
                // The address is malformed. Discard its flow-control window, which would otherwise fill up with these
                // failed calls. Later requests would then be queued, instead of failing immediately.
                forget(address);
                throw e;
            }
            // A finished call proves that the node has read it and all earlier calls, unless it was canceled or timed
            // out locally. In that case pass 0, which marks no call as read.
            CompletableFuture<?> unused =
                    reply.whenComplete((bytes, failure) -> onCallEnded(isGivenUp(failure) ? 0 : number, failure));
            return reply;
        }

        private void onCallEnded(long confirms, @Nullable Throwable failure) {
            maybeFailQueue(failure);
            synchronized (windows) {
                confirmed = Math.max(confirmed, confirms);
            }
            resume();
        }

        /**
         * Fails all waiting requests if the connection could not be established, so that their callers can try another
         * node immediately.
         */
        private void maybeFailQueue(@Nullable Throwable failure) {
            if (failure instanceof CallException cause
                    && !cause.mayHaveArrived()
                    && (cause.kind() == CallException.Kind.UNREACHABLE
                            || cause.kind() == CallException.Kind.UNTRUSTED)) {
                List<WaitingCall> unsent;
                synchronized (windows) {
                    unsent = failed ? List.of() : List.copyOf(queue);
                    failed = true;
                    // Give later requests to this address a new flow-control window. The other calls on the failed
                    // connection will fail too, and their failures must not affect the later requests.
                    windows.remove(address, this);
                }
                for (WaitingCall call : unsent) {
                    control.execute(() -> {
                        if (maybeWithdraw(call)) {
                            call.fail(cause);
                        }
                    });
                }
            }
        }

        /**
         * Sends as many queued requests as the limit on unread calls allows. At the limit, sends a probe: a call whose
         * response shows that the node has read all earlier calls. Called after each change of the flow-control state.
         */
        void resume() {
            synchronized (windows) {
                if (sending || !hasWork() || (probing && !hasRoom())) {
                    return;
                }
                sending = true;
            }
            try {
                control.execute(this::sendQueue);
            } catch (OutOfMemoryError noThread) {
                // No thread could be started. The next resume() call tries again, at the latest when a queued request
                // times out.
                endSending();
            }
        }

        private void sendQueue() {
            try {
                for (WaitingCall next = maybeTake(); next != null; next = maybeTake()) {
                    next.send();
                }
                maybeProbe();
            } finally {
                endSending();
            }
            resume();
        }

        private void endSending() {
            synchronized (windows) {
                sending = false;
            }
        }

        private @Nullable WaitingCall maybeTake() {
            synchronized (windows) {
                if (!hasWork() || !hasRoom()) {
                    return null;
                }
                WaitingCall oldest = queue.iterator().next();
                queue.remove(oldest);
                return oldest;
            }
        }

        private void maybeProbe() {
            long earlierCalls;
            synchronized (windows) {
                if (probing || !hasWork()) {
                    return;
                }
                earlierCalls = started;
            }
            CompletableFuture<?> reply = probe.apply(address);
            synchronized (windows) {
                probing = true;
            }
            // When the probe ends, assume that the node has read all earlier calls, even if the probe timed out.
            // Otherwise a very slow connection would stay at its limit of unread calls, and no more requests would be
            // sent.
            CompletableFuture<?> unused = reply.whenComplete((bytes, failure) -> {
                onCallEnded(earlierCalls, failure);
                synchronized (windows) {
                    probing = false;
                }
                resume();
            });
        }

        boolean maybeWithdraw(WaitingCall call) {
            synchronized (windows) {
                if (!queue.remove(call)) {
                    return false;
                }
            }
            call.unsent = null;
            onUnsent.run();
            resume();
            return true;
        }
    }

    /**
     * A request that is queued because the node may have too many unread calls. It is also the future of the response.
     */
    private final class WaitingCall extends CompletableFuture<byte[]> {
        private final Window window;
        private final Future<?> timer;

        /**
         * The request, until it is removed from the queue. It is then cleared, so that a caller's future does not
         * retain the payload.
         */
        private @Nullable Request unsent;

        /** The future of the call that sends this request, or null while the request is still queued. */
        private volatile @Nullable CompletableFuture<byte[]> sent;

        /**
         * Whether {@link #send} has finished. A response that arrives earlier would run its callbacks on the sending
         * thread, which must not be blocked. Such a response is therefore passed to the {@code replies} executor.
         */
        private volatile boolean handedOver;

        /**
         * Whether the request was abandoned. The abandoning thread writes this field and then reads {@link #sent}, and
         * the sending thread does the reverse, so at least one of them cancels the call.
         */
        private volatile boolean givenUp;

        WaitingCall(Window window, Request request, long timeoutNanos) {
            this.window = window;
            unsent = request;
            timer = deadlines.schedule(timeoutNanos, this::expire);
        }

        void send() {
            Request request = Objects.requireNonNull(unsent);
            unsent = null;
            CompletableFuture<byte[]> framed = request.maybeSendInFrame();
            CompletableFuture<byte[]> reply = framed != null ? framed : window.sendUnary(window.countCall(), request);
            sent = reply;
            if (givenUp) {
                reply.cancel(false);
            }
            CompletableFuture<?> unused = reply.whenComplete(this::onOutcome);
            handedOver = true;
        }

        private void onOutcome(byte[] bytes, @Nullable Throwable failure) {
            if (givenUp) {
                return;
            }
            if (failure != null) {
                fail(failure);
            } else if (handedOver) {
                deliver(bytes);
            } else {
                replies.execute(() -> deliver(bytes));
            }
        }

        private void deliver(byte[] bytes) {
            timer.cancel(false);
            complete(bytes);
        }

        void fail(Throwable failure) {
            timer.cancel(false);
            completeExceptionally(failure);
        }

        private void expire() {
            boolean mayHaveArrived = giveUp();
            completeExceptionally(
                    GrpcStatusTranslator.toException(Status.DEADLINE_EXCEEDED, false, mayHaveArrived, window.address));
        }

        @Override
        public boolean cancel(boolean mayInterruptIfRunning) {
            boolean unused = giveUp();
            timer.cancel(false);
            return super.cancel(mayInterruptIfRunning);
        }

        /**
         * Removes the request from the queue or cancels it on its connection. Returns whether it may have been sent.
         */
        private boolean giveUp() {
            givenUp = true;
            CompletableFuture<byte[]> reply = sent;
            if (reply != null) {
                reply.cancel(false);
            }
            return !window.maybeWithdraw(this);
        }
    }
}
