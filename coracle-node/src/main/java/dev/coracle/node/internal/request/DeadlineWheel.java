package dev.coracle.node.internal.request;

import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A timing wheel that holds unfinished requests by deadline. Each bucket is a linked list for one slice of time, and is
 * reused in every revolution. Adding and removing take constant time and allocate nothing. A deadline is noticed at
 * most one slice late.
 */
final class DeadlineWheel {
    private static final int BUCKETS = 1024;

    private final long sliceNanos;
    private final Anchor[] buckets = new Anchor[BUCKETS];
    private long lastSlice;
    private boolean started;

    DeadlineWheel(long sliceNanos) {
        this.sliceNanos = sliceNanos;
        for (int i = 0; i < BUCKETS; i++) {
            buckets[i] = new Anchor();
        }
    }

    /** Adds a request, which must not be in the wheel already. */
    void add(Request<?> request) {
        Request<?> anchor = buckets[bucket(Math.floorDiv(request.deadlineNanos, sliceNanos))];
        Request<?> last = anchor.previous;
        request.previous = last;
        request.next = anchor;
        if (last != null) {
            last.next = request;
        }
        anchor.previous = request;
    }

    /** Removes a request, and returns whether it was in the wheel. */
    boolean remove(Request<?> request) {
        Request<?> before = request.previous;
        Request<?> after = request.next;
        if (before == null || after == null) {
            return false;
        }
        before.next = after;
        after.previous = before;
        request.previous = null;
        request.next = null;
        return true;
    }

    /** Passes each request whose deadline has passed to the consumer, which must remove the request from the wheel. */
    void expire(long nowNanos, Consumer<Request<?>> expired) {
        long slice = Math.floorDiv(nowNanos, sliceNanos);
        if (!started) {
            started = true;
            lastSlice = slice - BUCKETS;
        }
        if (slice == lastSlice) {
            return;
        }
        // Start with the time slice in which the previous scan ended. That slice was not over then, so it may still
        // hold requests that have expired since.
        long from = Math.max(lastSlice, slice - BUCKETS + 1);
        for (long s = from; s <= slice; s++) {
            visit(bucket(s), nowNanos, false, expired);
        }
        lastSlice = slice;
    }

    /** Passes every request to the consumer, which may remove the request from the wheel. */
    void forEach(Consumer<Request<?>> consumer) {
        for (int i = 0; i < BUCKETS; i++) {
            visit(i, 0, true, consumer);
        }
    }

    @SuppressWarnings("ReferenceEquality") // The list is circular, and ends at the anchor object.
    private void visit(int bucket, long nowNanos, boolean all, Consumer<Request<?>> consumer) {
        Request<?> anchor = buckets[bucket];
        @Nullable Request<?> request = anchor.next;
        while (request != null && request != anchor) {
            Request<?> following = request.next;
            if (all || request.deadlineNanos - nowNanos <= 0) {
                consumer.accept(request);
            }
            request = following;
        }
    }

    private static int bucket(long slice) {
        return (int) (slice & (BUCKETS - 1));
    }

    /** The sentinel node at which a bucket's circular list starts and ends. */
    private static final class Anchor extends Request<Boolean> {
        Anchor() {
            super(0, 0, new Reply<>() {
                @Override
                public void done(Boolean result) {}

                @Override
                public void failed(Failure failure) {}
            });
            previous = this;
            next = this;
        }
    }
}
