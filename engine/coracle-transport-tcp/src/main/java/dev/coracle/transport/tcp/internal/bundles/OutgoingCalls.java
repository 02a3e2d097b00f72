package dev.coracle.transport.tcp.internal.bundles;

import dev.coracle.node.transport.FlushBatcher;
import dev.coracle.transport.tcp.CallException;
import dev.coracle.transport.tcp.internal.wire.CallFailures;
import dev.coracle.transport.tcp.internal.wire.CallPart;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.RequestBatchCodec;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the outgoing requests of one connection, from submission until the response. Each request has its own outcome
 * and deadline. Thread-safe; no future is completed while the lock is held.
 *
 * <p>Commands and queries are sent in batches, called bundles, in their original order within each Raft group. While
 * too many bundles are awaiting a response (see {@link RequestSendWindow}), new commands and queries are queued for the next
 * bundle, so that the leader receives a few large batches instead of many small ones. All other requests are sent
 * without this delay.
 */
public final class OutgoingCalls {
    /** The connection that carries the requests. */
    public interface Link {
        /**
         * Checks whether the connection can accept a frame. The connection must call {@link OutgoingCalls#resume} when
         * it becomes writable again.
         */
        boolean isReady();

        /**
         * Waits briefly, if that is useful, so that other threads can queue more requests before the next frame is
         * sent. Called by the sender thread after it has been woken up. The default does not wait.
         */
        default void awaitMore(LongSupplier queuedBytes, long fullBytes) {}

        /** Writes a frame without blocking. Called by one thread at a time. */
        void send(List<CallPart> frame);

        /** Called once for each request, before its future completes. */
        void onCallEnded();

        /** Stops using the connection for new requests, because it seems to be dead or leads to another cluster. */
        void retire();

        /**
         * Called when nothing was received during a request's entire timeout, which suggests that the connection is
         * dead.
         */
        default void onSilence() {
            retire();
        }
    }

    /**
     * Once this many requests are queued, they are sent immediately as one bundle (a batch of requests), even if
     * earlier bundles are still awaiting a response. Waiting for more would gain little. The overhead per bundle is
     * already small at this size, and the leader merges all bundles that arrive during one disk sync anyway.
     */
    static final int LARGE_BUNDLE = 128;

    /**
     * The maximum size of a bundle (a batch of requests), in bytes. A larger bundle would not be more efficient, and
     * would keep the sender and the receiver from working in parallel.
     */
    public static final int MAX_BUNDLE_BYTES = 128 << 10;

    /**
     * The minimum interval between deadline checks. Each check visits every request, so nearby deadlines share one
     * check.
     */
    private static final long MIN_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /**
     * The maximum delay until the next check for expired requests. The delay is limited because a scheduled timer keeps
     * this object from being garbage collected.
     */
    private static final long MAX_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final String address;
    private final Link link;
    private final ConnectionScheduler timers;
    private final Consumer<OutgoingRequest> onCallEnded;
    private final Consumer<SentRequestBatch> onFrameEnded = this::forget;
    private final FlushBatcher.Flush flush = this::flush;

    /** The number of requests that have not ended. */
    private final AtomicInteger size = new AtomicInteger();

    // The following fields are guarded by this. Every pending request is waiting to be sent singly ("plain"), waiting
    // to be sent in a batch ("bundled"), or waiting for its response ("sent"). A timeout check is scheduled whenever a
    // request is pending.
    private final FairRequestQueue plain = new FairRequestQueue(call -> 0);
    private final FairRequestQueue bundled = new FairRequestQueue(call -> call.clusterId);

    /**
     * The pending requests, grouped by the network frame in which they were sent. The key is the sequence number of the
     * first request in the frame, which is a multiple of {@link RequestBatchCodec#MAX_REQUESTS}.
     */
    private final Map<Long, SentRequestBatch> sent = new LinkedHashMap<>();

    private final RequestSendWindow window = new RequestSendWindow();

    /** The maximum size of a batch of requests (a bundle) in bytes. */
    private int maxBundleBytes = CallPart.FRAME_BYTES;

    private long lastNumber;
    private boolean lastWasBundle;

    /** The number of frames and parts of frames that have arrived. */
    private long arrivals;

    /** The time at which a part of a frame last arrived, or null if none has. */
    private @Nullable Long partialFrameNanos;

    /**
     * Whether the last received frame contained several responses. If so, several callers are likely to submit their
     * next requests at about the same time.
     */
    private boolean batched;

    /** Whether a thread is sending queued requests, or has been scheduled to send them. */
    private boolean sending;

    /**
     * The cluster ID of the first request that the remote node served, or 0 if it has served none. If the node later
     * serves a different ID, it must be a multi-group host.
     */
    private long servedClusterId;

    /**
     * Whether the remote node has served requests for more than one cluster ID, which shows that it is a multi-group
     * host. May be read without the lock.
     */
    private volatile boolean servesManyGroups;

    private boolean closed;
    private boolean awaitsOverdue;
    private @Nullable DeadlineCheck nextCheck;

    /** Creates an instance for one connection. {@code address} names the node in error messages. */
    public OutgoingCalls(String address, Link link, ConnectionScheduler timers) {
        this.address = address;
        this.link = link;
        this.timers = timers;
        onCallEnded = call -> {
            size.decrementAndGet();
            link.onCallEnded();
        };
    }

    /** Records that the remote node accepts bundles of up to {@code maxFrameBytes}. */
    public synchronized void allowBundles(long maxFrameBytes) {
        maxBundleBytes = (int) Math.max(CallPart.FRAME_BYTES, Math.min(maxFrameBytes, MAX_BUNDLE_BYTES));
    }

    // ---- sending

    /**
     * Sends a request. One that exceeds {@link CallPart#FRAME_BYTES} gets a frame of its own.
     *
     * @param inBundle whether the request may be delayed so that it can be sent in a batch with others
     * @return the future of the response, which the caller may cancel, or null if the connection has been closed
     */
    public @Nullable CompletableFuture<byte[]> add(CallRequest request, long timeoutNanos, boolean inBundle) {
        long nowNanos = timers.nanoTime();
        OutgoingRequest call;
        boolean due;
        boolean alone;
        synchronized (this) {
            if (closed) {
                return null;
            }
            call = new OutgoingRequest(
                    request, nowNanos + Math.min(timeoutNanos, Long.MAX_VALUE / 4), arrivals, onCallEnded);
            checkBy(call.deadlineNanos, nowNanos);
            (inBundle ? bundled : plain).add(call);
            alone = size.incrementAndGet() == 1 && !batched;
            due = !sending && nextQueue(nowNanos) != null;
        }
        if (due && !FlushBatcher.defer(flush)) {
            // If this is the only request, send it on this thread. Otherwise let another thread send it, which costs a
            // wake-up but lets the following requests share the frame.
            if (alone) {
                flush();
            } else {
                resume();
            }
        }
        return call;
    }

    /** Schedules another thread to send the requests that may be sent now. */
    public void resume() {
        if (maybeClaimSending()) {
            try {
                timers.execute(() -> send(true));
            } catch (OutOfMemoryError noThread) {
                send(false);
            }
        }
    }

    /** Sends a frame on the calling thread, unless no request may be sent yet or another thread is sending. */
    public void flush() {
        if (maybeClaimSending()) {
            send(false);
        }
    }

    private synchronized boolean maybeClaimSending() {
        if (sending || nextQueue(timers.nanoTime()) == null) {
            return false;
        }
        sending = true;
        return true;
    }

    private synchronized long queuedBytes() {
        return plain.bytes() + bundled.bytes();
    }

    private void send(boolean woken) {
        try {
            if (woken) {
                link.awaitMore(this::queuedBytes, MAX_BUNDLE_BYTES);
            }
            sendFrame();
        } finally {
            // Clear the flag even if sending has thrown, so that later frames can be sent. The requests in a failed
            // frame need no cleanup, because they time out at their deadlines.
            synchronized (this) {
                sending = false;
            }
        }
        resume();
    }

    private void sendFrame() {
        SentRequestBatch frame;
        List<CallRequest> requests;
        boolean isBundle;
        synchronized (this) {
            long nowNanos = timers.nanoTime();
            FairRequestQueue queue = nextQueue(nowNanos);
            if (queue == null) {
                return;
            }
            isBundle = queue.equals(bundled);
            lastWasBundle = isBundle;
            lastNumber += RequestBatchCodec.MAX_REQUESTS;
            frame = new SentRequestBatch(
                    lastNumber,
                    isBundle,
                    nowNanos,
                    Math.min(queue.size(), RequestBatchCodec.MAX_REQUESTS),
                    onFrameEnded);
            sent.put(frame.firstNumber, frame);
            requests = frame.fill(queue, isBundle ? maxBundleBytes : CallPart.FRAME_BYTES);
            // Count the batch as awaiting a response, unless all its requests have already ended, which removes it from
            // "sent".
            if (isBundle && sent.containsKey(frame.firstNumber)) {
                window.add(frame, requests);
            }
        }
        if (!requests.isEmpty()) {
            link.send(isBundle ? List.of(CallPart.bundle(frame.firstNumber, requests)) : parts(frame, requests));
        }
    }

    private static List<CallPart> parts(SentRequestBatch frame, List<CallRequest> requests) {
        List<CallPart> parts = new ArrayList<>(requests.size());
        for (CallRequest request : requests) {
            parts.add(CallPart.request(frame.firstNumber + parts.size(), CallRequest.CODEC.encode(request)));
        }
        return parts;
    }

    /** Returns the queue whose requests may be sent now, or null if there is none. */
    private @Nullable FairRequestQueue nextQueue(long nowNanos) {
        if (closed || !link.isReady()) {
            return null;
        }
        boolean large = bundled.size() >= LARGE_BUNDLE || bundled.bytes() >= maxBundleBytes;
        boolean bundleDue = bundled.size() > 0 && (large || isWindowOpen(nowNanos));
        // Alternate between the queue of single requests and the queue of batched requests, so that neither starves.
        if (plain.size() > 0 && (lastWasBundle || !bundleDue)) {
            return plain;
        }
        return bundleDue ? bundled : null;
    }

    /**
     * Returns whether another bundle (a batch of requests) may be sent now. The number of bundles that await a response
     * is limited, but a bundle stops counting once its response is overdue. If the limit is reached, this method
     * schedules a new attempt for the time when the oldest bundle becomes overdue.
     */
    private boolean isWindowOpen(long nowNanos) {
        long leftNanos = window.waitNanos(bundled.size(), servesManyGroups, nowNanos);
        if (leftNanos > 0 && !awaitsOverdue) {
            timers.schedule(this::onOverdue, leftNanos);
            awaitsOverdue = true;
        }
        return leftNanos == 0;
    }

    private void onOverdue() {
        synchronized (this) {
            awaitsOverdue = false;
        }
        flush();
    }

    private synchronized void forget(SentRequestBatch frame) {
        sent.remove(frame.firstNumber);
        window.remove(frame);
    }

    // ---- replies

    /** Records that a part of a frame has arrived, which shows that the connection is alive. */
    public synchronized void onPartialFrame() {
        arrivals++;
        partialFrameNanos = timers.nanoTime();
    }

    /** Returns whether a part of a frame has arrived within the given time. */
    public synchronized boolean isReceiving(long withinNanos) {
        return partialFrameNanos != null && timers.nanoTime() - partialFrameNanos <= withinNanos;
    }

    /** Checks whether all the given responses are for requests that were sent in batches (bundles). */
    public synchronized boolean answersBundles(List<CallPart> replies) {
        long checked = 0;
        for (CallPart reply : replies) {
            long firstNumber = firstNumberOf(reply);
            SentRequestBatch frame = firstNumber == checked ? null : sent.get(firstNumber);
            if (frame != null && !frame.isBundle) {
                return false;
            }
            checked = firstNumber;
        }
        return true;
    }

    private static long firstNumberOf(CallPart part) {
        return part.number() - Math.floorMod(part.number(), RequestBatchCodec.MAX_REQUESTS);
    }

    /**
     * Accepts a frame of responses, and returns a task that completes their futures. The task may block, because it
     * runs the application's callbacks. Call {@link #resume} after running the task.
     */
    public Runnable receive(List<CallPart> replies) {
        @Nullable OutgoingRequest[] calls = new OutgoingRequest[replies.size()];
        List<@Nullable SentRequestBatch> answered = new ArrayList<>();
        synchronized (this) {
            arrivals++;
            batched = replies.size() > 1;
            SentRequestBatch frame = null;
            for (int i = 0; i < calls.length; i++) {
                CallPart reply = replies.get(i);
                long firstNumber = firstNumberOf(reply);
                if (frame == null || frame.firstNumber != firstNumber) {
                    frame = sent.get(firstNumber);
                    answered.add(frame);
                }
                OutgoingRequest call =
                        frame == null || reply.code() == CallPart.WAITING ? null : frame.get(reply.number());
                if (call != null) {
                    call.replied = true;
                    calls[i] = call;
                    window.onReply(call);
                    if (reply.isOk()) {
                        recordServed(call.clusterId);
                    }
                }
            }
        }
        return () -> {
            for (int i = 0; i < calls.length; i++) {
                OutgoingRequest call = calls[i];
                if (call != null) {
                    complete(call, replies.get(i));
                }
            }
            // Count the answered batches as in flight until the callbacks have run. New requests that the callbacks
            // make are then queued, and sent together in the next batch.
            synchronized (this) {
                answered.forEach(window::remove);
            }
        };
    }

    private void recordServed(long clusterId) {
        if (servedClusterId == 0) {
            servedClusterId = clusterId;
        } else if (clusterId != 0 && clusterId != servedClusterId && !servesManyGroups) {
            servesManyGroups = true;
        }
    }

    private void complete(OutgoingRequest call, CallPart reply) {
        if (reply.isOk()) {
            call.complete(reply.payload());
            return;
        }
        CallException failure = CallFailures.toException(reply.status(), reply.refused(), true, address);
        // Stop using the connection if it leads to another cluster, unless the node is a multi-group host. A host
        // reports "other cluster" for any group that it does not run, and the connection is still needed for its other
        // groups.
        if (failure.isOtherCluster() && !servesManyGroups) {
            // Replace the connection. The new one resolves the host name again, and may reach the right cluster.
            link.retire();
        }
        call.completeExceptionally(failure);
    }

    // ---- failures

    /** Stops accepting new requests if no request is pending. Returns true if no request is pending. */
    public synchronized boolean maybeClose() {
        closed |= size.get() == 0;
        return size.get() == 0;
    }

    /** Fails the requests that have no reply, because the connection has ended, and refuses further ones. */
    public void failAll(String reason) {
        failAll(StatusCode.UNAVAILABLE.withText(reason));
    }

    /** Fails the requests that have no reply with the given status, and refuses further ones. */
    public void failAll(CallStatus status) {
        closeAndTakeUnanswered().forEach(call -> fail(call, status));
    }

    /**
     * Passes the requests, none of which has been sent, to another sender with their remaining timeouts. Refuses further
     * requests.
     */
    public void handOver(BiFunction<CallRequest, Duration, CompletableFuture<byte[]>> sender) {
        for (OutgoingRequest call : closeAndTakeUnanswered()) {
            if (call.maybeMarkSent(null, 0)) {
                Duration left = Duration.ofNanos(call.deadlineNanos - timers.nanoTime());
                var unused = sender.apply(Objects.requireNonNull(call.request), left)
                        .handle((reply, failure) ->
                                failure == null ? call.complete(reply) : call.completeExceptionally(failure));
            }
        }
    }

    private synchronized List<OutgoingRequest> closeAndTakeUnanswered() {
        closed = true;
        List<OutgoingRequest> unanswered = new ArrayList<>();
        forEach(call -> {
            if (!call.replied) {
                unanswered.add(call);
            }
        });
        return unanswered;
    }

    /** Fails a request. Returns false if it had already ended. */
    private boolean fail(OutgoingRequest call, CallStatus status) {
        return call.completeExceptionally(CallFailures.toException(status, false, call.mayHaveArrived(), address));
    }

    /** Applies the action to all pending requests. Some completed requests may be included. */
    private void forEach(Consumer<OutgoingRequest> action) {
        sent.values().forEach(frame -> frame.forEach(action));
        for (FairRequestQueue queue : List.of(plain, bundled)) {
            queue.removeEnded();
            queue.forEach(action);
        }
    }

    /** Schedules a check of all deadlines, unless one is already scheduled early enough for {@code deadlineNanos}. */
    private void checkBy(long deadlineNanos, long nowNanos) {
        if (nextCheck == null || nextCheck.dueNanos - deadlineNanos >= MIN_CHECK_NANOS) {
            long delayNanos = Math.max(MIN_CHECK_NANOS, Math.min(deadlineNanos - nowNanos, MAX_CHECK_NANOS));
            DeadlineCheck check = new DeadlineCheck(nowNanos + delayNanos);
            timers.schedule(check, delayNanos);
            nextCheck = check;
        }
    }

    /**
     * A timer task that fails the requests whose deadlines have passed. It does nothing if a check with an earlier time
     * has replaced it.
     */
    private final class DeadlineCheck implements Runnable {
        final long dueNanos;

        DeadlineCheck(long dueNanos) {
            this.dueNanos = dueNanos;
        }

        @Override
        public void run() {
            try {
                failOverdue();
            } catch (OutOfMemoryError e) {
                // Memory ran out during this deadline check, so schedule another one. Otherwise no check would run
                // until the next request is added, and the pending requests would not time out.
                synchronized (OutgoingCalls.this) {
                    nextCheck = null;
                    long nowNanos = timers.nanoTime();
                    checkBy(nowNanos, nowNanos);
                }
                throw e;
            }
        }

        private void failOverdue() {
            List<OutgoingRequest> overdue = new ArrayList<>();
            long arrived;
            synchronized (OutgoingCalls.this) {
                if (!equals(nextCheck)) {
                    return;
                }
                nextCheck = null;
                arrived = arrivals;
                long nowNanos = timers.nanoTime();
                boolean closing = timers.isClosing();
                forEach(call -> {
                    if (closing || nowNanos - call.deadlineNanos >= 0) {
                        overdue.add(call);
                    } else {
                        checkBy(call.deadlineNanos, nowNanos);
                    }
                });
            }
            for (OutgoingRequest call : overdue) {
                if (fail(call, StatusCode.DEADLINE_EXCEEDED.withText("")) && arrived == call.arrivalsBefore) {
                    link.onSilence();
                }
            }
        }
    }
}
