package dev.coracle.node.internal.request;

import dev.coracle.node.Failure;
import dev.coracle.node.internal.base.NodeLifecycle;
import dev.coracle.node.internal.base.RequestFailureFactory;
import dev.coracle.node.internal.base.SingleConsumerQueues;
import dev.coracle.node.transport.ByteBudget;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The queue in which callers' requests wait for the event loop. It limits the number of queued requests, and the total
 * size of all requests that have not ended.
 */
public final class RequestQueue {
    private final Queue<NodeRequest<?>> queue;
    private final int capacity;
    private final ByteBudget.Share share;
    private final AtomicLong openBytes = new AtomicLong();
    private final long maxOpenBytes;
    private final NodeLifecycle lifecycle;

    public RequestQueue(int capacity, long maxOpenBytes, ByteBudget.Share share, NodeLifecycle lifecycle) {
        this.queue = SingleConsumerQueues.bounded(capacity);
        this.capacity = Integer.highestOneBit(2 * capacity - 1);
        this.share = share;
        this.maxOpenBytes = maxOpenBytes;
        this.lifecycle = lifecycle;
    }

    /**
     * Queues a request, or fails it at once if a limit is reached or the node has stopped. Any thread may call this.
     */
    public void submit(NodeRequest<?> request) {
        if (lifecycle.hasStopped()) {
            request.fail(lifecycle.stoppedFailure());
            return;
        }
        long open = openBytes.addAndGet(request.sizeBytes);
        if (open > maxOpenBytes || !share.tryTake(request.sizeBytes)) {
            openBytes.addAndGet(-request.sizeBytes);
            request.fail(RequestFailureFactory.of(
                    Failure.Kind.OVERLOADED,
                    "requests of " + (open - request.sizeBytes) + " bytes are pending, "
                            + Math.min(maxOpenBytes, share.limit()) + " are allowed"));
            return;
        }
        boolean queued = false;
        try {
            queued = queue.offer(request);
        } finally {
            // Release the reserved bytes if the request was not queued, which includes an OutOfMemoryError while the
            // queue grows.
            if (!queued) {
                release(request.sizeBytes);
            }
        }
        if (!queued) {
            request.fail(RequestFailureFactory.of(
                    Failure.Kind.OVERLOADED, "the queue of " + capacity + " requests is full"));
            return;
        }
        // If the node stopped while this request was being queued, the event loop may never see the request, so fail it
        // here. Report a proposal's outcome as unknown, because the event loop may have taken the proposal from the
        // queue just before it stopped.
        if (lifecycle.hasStopped()) {
            request.fail(
                    request instanceof NodeRequest.Replicated<?>
                            ? RequestFailureFactory.of(
                                    Failure.Kind.UNKNOWN,
                                    lifecycle.stoppedFailure().text() + "; the entry may be in its log")
                            : lifecycle.stoppedFailure());
        }
    }

    /**
     * Removes and returns the next request, or null if there is none. When the request has ended, the caller must pass
     * its size to {@link #release}.
     */
    @Nullable
    public NodeRequest<?> poll() {
        return queue.poll();
    }

    /** Frees queue capacity for new requests, after requests with a total size of {@code bytes} have ended. */
    void release(long bytes) {
        openBytes.addAndGet(-bytes);
        share.release(bytes);
    }

    public long openBytes() {
        return openBytes.get();
    }
}
