package dev.coracle.transport.grpc.internal.calls;

import dev.coracle.transport.grpc.CallException;
import dev.coracle.transport.grpc.internal.wire.Statuses;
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
 * Limits, per address, the number of unary calls that the node may not have read yet. Further requests wait here, and
 * are sent in frames if a frame connection has opened in the meantime. Thread-safe; no request is sent or completed
 * under the lock.
 *
 * <p>A unary call costs the node's network thread many times as much as a request in a frame. Without this limit, a
 * busy client that has just lost its frame connection would keep the node from serving anyone else.
 *
 * <p>A response confirms that the node has also read all earlier calls. Requests such as long polls may get no response
 * for a long time, so a probe is sent after them when other requests have to wait. The number of open calls is
 * therefore not limited.
 */
final class UnaryWindows {
    static final int MAX_UNCONFIRMED = 512;

    private static final int MAX_ADDRESSES = 256;

    /**
     * A request that can be sent in a frame or as a unary call. Either way it is sent with its full timeout, and a
     * request that has waited is canceled at its original deadline. With only the remaining timeout, a missing response
     * could make the connection look dead.
     */
    interface Request {
        /** Returns null, and sends nothing, if the request cannot travel in a frame now. */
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
     * The windows that accept new requests, by address and least recently used first. This map is also the lock for all
     * windows.
     */
    private final Map<String, Window> windows = new LinkedHashMap<>(16, 0.75f, true);

    /**
     * Creates an instance without windows.
     *
     * @param control sends the requests that have waited, and must not be blocked
     * @param replies may be blocked by response callbacks
     * @param probe makes a call to an address, which the node completes immediately
     * @param onUnsent runs for each request that ends while it waits
     */
    UnaryWindows(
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

    /** Sends a request now or later. The caller must limit the number of requests. The future may be cancelled. */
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

    /** Discards an address's window, because later requests use a new connection. */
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

        /** The number of the latest call. Invariant: it is at most {@link #MAX_UNCONFIRMED} above {@link #confirmed}. */
        private long started;

        /** The node has read the calls up to this number, or their connection has ended. */
        private long confirmed;

        /** Whether a connection could not be made. The window then takes and sends no more requests. */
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
                // Discard the window so that it never fills: every caller must learn immediately that the address is
                // malformed.
                forget(address);
                throw e;
            }
            // A call that this side abandoned confirms nothing, because the node may not have read it yet.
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
                    // Detach this window. The other calls on the failed connection will fail too, which must not affect
                    // later requests.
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

        /** Sends the requests that the window now allows, or a probe. Called after each change of the window. */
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
                // Sending is retried at the window's next change, at the latest when a request times out.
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
            // Even the probe's timeout opens the window, so that a very slow connection still carries requests.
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

    /** A request that is waiting because its window was full, and the future of its response. */
    private final class WaitingCall extends CompletableFuture<byte[]> {
        private final Window window;
        private final Future<?> timer;

        /**
         * The request, until it is removed from the queue. It is then cleared, so that a caller's future does not
         * retain the payload.
         */
        private @Nullable Request unsent;

        /** The outcome on the connection; null until the request has been passed to one. */
        private volatile @Nullable CompletableFuture<byte[]> sent;

        /** Whether {@link #send} has returned. Until then a reply may be delivered on its thread, which must not block. */
        private volatile boolean handedOver;

        /**
         * Whether the request was abandoned. Written before {@link #sent} is read, and read after {@link #sent} is
         * written, so that at least one of the two threads cancels the call.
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
                    Statuses.toException(Status.DEADLINE_EXCEEDED, false, mayHaveArrived, window.address));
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
