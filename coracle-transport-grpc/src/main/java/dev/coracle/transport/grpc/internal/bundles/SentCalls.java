package dev.coracle.transport.grpc.internal.bundles;

import dev.coracle.transport.grpc.internal.wire.CallRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The requests that have left in one frame, by their positions in it, until they have ended. */
final class SentCalls {
    /** The number of the first request. The others follow without gaps. */
    final long firstNumber;

    final boolean isBundle;
    final long sentNanos;

    /** How many of the requests count in the {@link Window}, which sets this. */
    int counted;

    /** A request that has ended clears its place without a lock, so others may still see it there. */
    private final @Nullable Call[] calls;

    /** The requests that have not ended, and one more until the frame has been filled. */
    private final AtomicInteger open = new AtomicInteger(1);

    private final Consumer<SentCalls> onEnd;

    /** @param onEnd runs once, when all requests have ended */
    SentCalls(long firstNumber, boolean isBundle, long sentNanos, int capacity, Consumer<SentCalls> onEnd) {
        this.firstNumber = firstNumber;
        this.isBundle = isBundle;
        this.sentNanos = sentNanos;
        this.calls = new Call[capacity];
        this.onEnd = onEnd;
    }

    /** Takes as many requests from a queue as fit, and marks them as sent. Drops those that have ended. Called once. */
    List<CallRequest> fill(CallQueue queue, int maxBytes) {
        List<CallRequest> requests = new ArrayList<>(calls.length);
        open.addAndGet(calls.length);
        long bytes = 0;
        for (Call call = queue.peek();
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

    /** The request with a number, or null if there is none or it has ended. */
    @Nullable
    Call get(long number) {
        long position = number - firstNumber;
        return position < calls.length ? calls[(int) position] : null;
    }

    void forEach(Consumer<Call> action) {
        for (Call call : calls) {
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
