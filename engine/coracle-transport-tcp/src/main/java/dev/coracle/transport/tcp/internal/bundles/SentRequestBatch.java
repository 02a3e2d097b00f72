package dev.coracle.transport.tcp.internal.bundles;

import dev.coracle.transport.tcp.internal.wire.CallRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Tracks the requests that were sent in one frame, by position, until they complete. */
final class SentRequestBatch {
    /** The sequence number of the first request in this batch. The other requests are numbered consecutively. */
    final long firstNumber;

    final boolean isBundle;
    final long sentNanos;

    /**
     * The number of this frame's requests that count toward the limit on unanswered requests. Set by {@link RequestSendWindow}.
     */
    int counted;

    /**
     * The requests, indexed by their position in the frame. A request sets its element to null when it completes. It
     * does so without a lock, so other threads may still see a completed request here.
     */
    private final @Nullable OutgoingRequest[] calls;

    /** The number of pending requests. It is one higher while requests are still being added to the frame. */
    private final AtomicInteger open = new AtomicInteger(1);

    private final Consumer<SentRequestBatch> onEnd;

    /**
     * Creates the tracker for a frame that has no requests yet. {@code onEnd} runs once, after all of the frame's
     * requests have completed.
     */
    SentRequestBatch(
            long firstNumber, boolean isBundle, long sentNanos, int capacity, Consumer<SentRequestBatch> onEnd) {
        this.firstNumber = firstNumber;
        this.isBundle = isBundle;
        this.sentNanos = sentNanos;
        this.calls = new OutgoingRequest[capacity];
        this.onEnd = onEnd;
    }

    /**
     * Moves as many requests from {@code queue} into this frame as fit, and marks them as sent. Requests that have
     * already completed are discarded. Call this method only once.
     */
    List<CallRequest> fill(FairRequestQueue queue, int maxBytes) {
        List<CallRequest> requests = new ArrayList<>(calls.length);
        open.addAndGet(calls.length);
        long bytes = 0;
        for (OutgoingRequest call = queue.peek();
                call != null && requests.size() < calls.length && (bytes == 0 || bytes + call.maxBytes <= maxBytes);
                call = queue.peek()) {
            queue.remove();
            int position = requests.size();
            calls[position] = call;
            if (call.maybeMarkSent(this, position)) {
                requests.add(Objects.requireNonNull(call.request));
                bytes += call.maxBytes;
                call.request = null;
            } else {
                calls[position] = null;
            }
        }
        release(calls.length - requests.size() + 1);
        return requests;
    }

    /** Returns the request with the given number, or null if there is none or it has completed. */
    @Nullable
    OutgoingRequest get(long number) {
        long position = number - firstNumber;
        return position < calls.length ? calls[(int) position] : null;
    }

    void forEach(Consumer<OutgoingRequest> action) {
        for (OutgoingRequest call : calls) {
            if (call != null) {
                action.accept(call);
            }
        }
    }

    void remove(int position) {
        calls[position] = null;
        release(1);
    }

    private void release(int count) {
        if (open.addAndGet(-count) == 0) {
            onEnd.accept(this);
        }
    }
}
