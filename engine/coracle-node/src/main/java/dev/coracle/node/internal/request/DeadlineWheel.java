package dev.coracle.node.internal.request;

import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A hashed timing wheel that tracks the deadlines of unfinished requests. Each bucket is a linked list for one slice of
 * time. Adding and removing a request take constant time, and allocate nothing once the bucket exists. A request
 * expires at most one slice after its deadline.
 */
final class DeadlineWheel {
    private static final int BUCKETS = 1024;

    private final long sliceNanos;

    /** The buckets, each created on first use. The array is empty until the first request is added. */
    private @Nullable Anchor[] buckets = {};

    private int size;

    /**
     * A lower bound on the deadlines of all requests in the wheel. The buckets need not be scanned until this time is
     * near.
     */
    private long earliestNanos;

    private long lastSlice;
    private boolean started;

    DeadlineWheel(long sliceNanos) {
        this.sliceNanos = sliceNanos;
    }

    /** Adds a request, which must not be in the wheel already. */
    void add(NodeRequest<?> request) {
        if (buckets.length == 0) {
            buckets = new Anchor[BUCKETS];
        }
        int bucket = bucket(Math.floorDiv(request.deadlineNanos, sliceNanos));
        Anchor anchor = buckets[bucket];
        if (anchor == null) {
            anchor = new Anchor();
            buckets[bucket] = anchor;
        }
        NodeRequest<?> last = anchor.previous;
        request.previous = last;
        request.next = anchor;
        if (last != null) {
            last.next = request;
        }
        anchor.previous = request;
        if (size++ == 0 || request.deadlineNanos - earliestNanos < 0) {
            earliestNanos = request.deadlineNanos;
        }
    }

    /** Removes a request, and returns whether it was in the wheel. */
    boolean remove(NodeRequest<?> request) {
        NodeRequest<?> before = request.previous;
        NodeRequest<?> after = request.next;
        if (before == null || after == null) {
            return false;
        }
        before.next = after;
        after.previous = before;
        request.previous = null;
        request.next = null;
        size--;
        return true;
    }

    /** Passes each request whose deadline has passed to the consumer, which must remove the request from the wheel. */
    void expire(long nowNanos, Consumer<NodeRequest<?>> expired) {
        long slice = Math.floorDiv(nowNanos, sliceNanos);
        if (!started) {
            started = true;
            lastSlice = slice - BUCKETS;
        }
        if (slice == lastSlice || size == 0 || earliestNanos - nowNanos > 0) {
            lastSlice = slice;
            return;
        }
        // Start with the bucket at which the previous scan ended. That bucket's time slice was not over then, so more
        // of its requests may have expired since.
        long from = Math.max(lastSlice, slice - BUCKETS + 1);
        for (long s = from; s <= slice; s++) {
            visit(bucket(s), nowNanos, false, expired);
        }
        lastSlice = slice;
    }

    /**
     * Returns how long the caller may sleep before it needs to call {@link #expire} again, but at most
     * {@code maxNanos}.
     */
    long restNanos(long nowNanos, long maxNanos) {
        if (size == 0 || earliestNanos - nowNanos >= maxNanos) {
            return maxNanos;
        }
        for (long slice = lastSlice; slice - lastSlice < BUCKETS; slice++) {
            long rest = (slice + 1) * sliceNanos - nowNanos;
            if (rest >= maxNanos || !started) {
                break;
            }
            if (first(bucket(slice)) != null) {
                return Math.max(0, rest);
            }
        }
        return maxNanos;
    }

    private @Nullable NodeRequest<?> first(int bucket) {
        Anchor anchor = buckets.length == 0 ? null : buckets[bucket];
        return anchor == null || anchor.next instanceof Anchor ? null : anchor.next;
    }

    /** Passes every request to the consumer, which may remove the request from the wheel. */
    void forEach(Consumer<NodeRequest<?>> consumer) {
        for (int i = 0; i < BUCKETS; i++) {
            visit(i, 0, true, consumer);
        }
    }

    private void visit(int bucket, long nowNanos, boolean all, Consumer<NodeRequest<?>> consumer) {
        @Nullable NodeRequest<?> request = first(bucket);
        while (request != null && !(request instanceof Anchor)) {
            NodeRequest<?> following = request.next;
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
    private static final class Anchor extends NodeRequest<Boolean> {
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
