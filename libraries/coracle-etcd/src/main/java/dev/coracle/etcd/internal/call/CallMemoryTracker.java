package dev.coracle.etcd.internal.call;

import dev.coracle.etcd.internal.wire.EtcdResponse;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.util.concurrent.EventExecutor;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Links a call to its connection, and tracks the memory that the call's requests use. A request's memory is counted
 * from its arrival until the call asks for the next request or ends. Used only on the connection's event loop.
 */
public abstract class CallMemoryTracker {
    private final EventExecutor loop;
    private final ClientConnectionState connection;
    private int requestBytes;
    private boolean unary;
    private boolean done;

    /**
     * The call whose request memory is tracked. This field and {@code claim}, the call's memory reservation, are null
     * if the call was refused immediately.
     */
    private @Nullable EtcdCall call;

    private RequestMemoryBudget.@Nullable Claim claim;

    protected CallMemoryTracker(EventExecutor loop, ClientConnectionState connection) {
        this.loop = loop;
        this.connection = connection;
    }

    /** Returns the size of the received data that has not been delivered as a request yet. */
    protected abstract long unreadBytes();

    /** Returns whether any response data has been written to the socket since the last call of this method. */
    protected abstract boolean hasSentMore();

    /** Ends the call immediately, and discards its queued data. */
    protected abstract void reset(Http2Error error);

    /** Converts a response to the format in which it is sent. */
    protected EtcdResponse encode(EtcdResponse response) {
        return response;
    }

    final EventExecutor loop() {
        return loop;
    }

    final ClientConnectionState connection() {
        return connection;
    }

    /** Starts accepting data for an admitted call. Until then, incoming data is dropped. */
    void open(EtcdCall admitted, boolean isUnary) {
        claim = (isUnary ? connection.callRequests : connection.streamRequests)
                .newClaim(() -> admitted.execute(() -> refuse(admitted)));
        call = admitted;
        unary = isUnary;
    }

    final boolean wasOpened() {
        return call != null;
    }

    /**
     * Returns whether this call's reserved memory was taken away because the memory budget ran out. Such a call is
     * about to be refused.
     */
    final boolean isEvicted() {
        return claim != null && claim.isEvicted();
    }

    /** Returns whether the call still accepts request data. If not, the caller should drop the data. */
    public final boolean takesData() {
        return !done && call != null && call.isOpen() && !isEvicted();
    }

    /**
     * Records that a complete request of the given size has arrived. Returns false if the request must be refused for
     * lack of memory.
     */
    boolean maybeServe(int bytes) {
        // Count the request at its decompressed size.
        requestBytes = bytes;
        done = unary;
        // Make a unary request's memory reservation irrevocable before serving the request. If it were revoked later,
        // the call would be refused, and the client would wrongly conclude that the request had no effect.
        return recount() && (!unary || Objects.requireNonNull(claim).maybePin());
    }

    final void onServed() {
        requestBytes = 0;
        recount();
    }

    /** Releases all of the call's request memory after the call has ended. */
    void release() {
        requestBytes = 0;
        if (claim != null) {
            claim.resize(0);
        }
    }

    /**
     * Resizes the call's memory reservation to cover the current request and the {@link #unreadBytes}. Returns false if
     * the call must be refused for lack of memory.
     */
    public final boolean recount() {
        RequestMemoryBudget.Claim own = Objects.requireNonNull(claim);
        own.resize(requestBytes + unreadBytes());
        return !own.isEvicted();
    }

    private void refuse(EtcdCall refused) {
        refused.close(EtcdErrors.TOO_MANY_REQUESTS);
        // This task runs after gRPC has flushed its output. If the call has not ended by then, the refusal is queued
        // behind responses that the client has not read. In that case, reset the stream to free the memory of the
        // call's requests.
        refused.execute(() -> {
            if (!refused.hasEnded()) {
                reset(Http2Error.ENHANCE_YOUR_CALM);
            }
        });
    }
}
