package dev.coracle.node.internal.request;

import dev.coracle.node.Failure;
import dev.coracle.node.internal.base.Failures;
import dev.coracle.node.internal.base.Lifecycle;
import java.util.concurrent.atomic.AtomicLong;
import org.jctools.queues.atomic.MpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/** Where callers' requests wait for the loop. Bounded by number, and by the bytes of all that have not ended. */
public final class RequestQueue {
    private final MpscAtomicArrayQueue<Request<?>> queue;
    private final AtomicLong openBytes = new AtomicLong();
    private final long maxOpenBytes;
    private final Lifecycle lifecycle;

    public RequestQueue(int capacity, long maxOpenBytes, Lifecycle lifecycle) {
        this.queue = new MpscAtomicArrayQueue<>(capacity);
        this.maxOpenBytes = maxOpenBytes;
        this.lifecycle = lifecycle;
    }

    /** Queues a request or fails it. Any thread may call. */
    public void submit(Request<?> request) {
        if (lifecycle.hasStopped()) {
            request.fail(lifecycle.stoppedFailure());
            return;
        }
        long open = openBytes.addAndGet(request.sizeBytes);
        if (open > maxOpenBytes) {
            openBytes.addAndGet(-request.sizeBytes);
            request.fail(Failures.of(
                    Failure.Kind.OVERLOADED,
                    "requests of " + (open - request.sizeBytes) + " bytes are open, " + maxOpenBytes + " are allowed"));
            return;
        }
        if (!queue.offer(request)) {
            openBytes.addAndGet(-request.sizeBytes);
            request.fail(
                    Failures.of(Failure.Kind.OVERLOADED, "the queue of " + queue.capacity() + " requests is full"));
            return;
        }
        // The loop may have emptied the queue for the last time between the first check and the offer, or have
        // taken the request before it stopped.
        if (lifecycle.hasStopped()) {
            request.fail(
                    request instanceof Request.Replicated<?>
                            ? Failures.of(
                                    Failure.Kind.UNKNOWN,
                                    lifecycle.stoppedFailure().text() + "; the entry may be in its log")
                            : lifecycle.stoppedFailure());
        }
    }

    /** The next request; the loop {@link #release}s its bytes when it has ended. */
    @Nullable
    public Request<?> poll() {
        return queue.poll();
    }

    /** Gives back the bytes of requests that have ended. */
    void release(long bytes) {
        openBytes.addAndGet(-bytes);
    }

    public long openBytes() {
        return openBytes.get();
    }
}
