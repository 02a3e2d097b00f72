package dev.coracle.transport.tcp.internal.bundles;

import dev.coracle.transport.tcp.internal.wire.CallPart;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An outgoing request, which is also the future of its response. One thread may try to send the request while another
 * thread fails it. An atomic state ensures that a request is never sent after its caller has been told that it was not
 * sent.
 */
final class OutgoingRequest extends CompletableFuture<byte[]> {
    private static final AtomicIntegerFieldUpdater<OutgoingRequest> STATE =
            AtomicIntegerFieldUpdater.newUpdater(OutgoingRequest.class, "state");

    private static final int QUEUED = 0;
    private static final int SENT = 1;
    private static final int WITHDRAWN = 2;
    private static final int ENDED = 3;

    /**
     * The ID of the cluster that the request is addressed to, or 0 for any. Each group of a host has its own cluster
     * ID.
     */
    final long clusterId;

    final long deadlineNanos;

    /**
     * The number of frames and parts of frames that the connection had received when the request was made. If the
     * number is unchanged when the request times out, the connection may be dead.
     */
    final long arrivalsBefore;

    /** An upper bound for the request's encoded size, whether it is sent alone or in a batch. */
    final int maxBytes;

    /**
     * The request, or null once it has been sent. This field and {@link #replied} are guarded by the lock of the
     * connection's {@link OutgoingCalls}.
     */
    @Nullable
    CallRequest request;

    /**
     * Whether the response has arrived. Between the response's arrival and its delivery to the caller, only a timeout
     * can still fail the request.
     */
    boolean replied;

    private final Consumer<OutgoingRequest> onEnd;

    // The frame in which this request was sent. Written before the state becomes SENT, and read only by a thread that
    // has seen that state.
    private @Nullable SentRequestBatch frame;
    private int position;

    /**
     * The request's state. It changes from {@code QUEUED} to either {@code SENT} or {@code WITHDRAWN}, and from any of
     * these to {@code ENDED}.
     */
    private volatile int state;

    /** Creates a queued request. {@code onEnd} runs once, before the future completes. */
    OutgoingRequest(CallRequest request, long deadlineNanos, long arrivalsBefore, Consumer<OutgoingRequest> onEnd) {
        this.request = request;
        this.deadlineNanos = deadlineNanos;
        this.arrivalsBefore = arrivalsBefore;
        this.onEnd = onEnd;
        clusterId = request.clusterId();
        maxBytes = 2 * CallPart.OVERHEAD_BYTES
                + 3 * request.clusterKind().length()
                + request.payload().array().length;
    }

    /** Marks the request as sent, just before it is written. Returns false if the request must no longer be sent. */
    boolean maybeMarkSent(@Nullable SentRequestBatch sentIn, int at) {
        frame = sentIn;
        position = at;
        return STATE.compareAndSet(this, QUEUED, SENT);
    }

    /**
     * Returns whether the request may have reached the remote node. If the request is still queued, this method
     * withdraws it so that it is never sent, and returns false. Called before a failure is reported to the caller.
     */
    boolean mayHaveArrived() {
        STATE.compareAndSet(this, QUEUED, WITHDRAWN);
        return state != WITHDRAWN;
    }

    @Override
    public boolean complete(byte[] reply) {
        end();
        return super.complete(reply);
    }

    @Override
    public boolean completeExceptionally(Throwable failure) {
        end();
        return super.completeExceptionally(failure);
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        end();
        return super.cancel(mayInterruptIfRunning);
    }

    private void end() {
        int before = STATE.getAndSet(this, ENDED);
        if (before == SENT && frame != null) {
            frame.remove(position);
        }
        if (before != ENDED) {
            onEnd.accept(this);
        }
    }
}
