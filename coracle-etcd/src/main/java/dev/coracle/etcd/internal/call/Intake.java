package dev.coracle.etcd.internal.call;

import dev.coracle.etcd.internal.wire.Response;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.util.concurrent.EventExecutor;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A call's link to its connection. It counts the call's requests, from their arrival until it asks for the next one or is done.
 * Confined to the connection's event loop.
 */
public abstract class Intake {
    private final EventExecutor loop;
    private final Connection connection;
    private int requestBytes;
    private boolean unary;
    private boolean done;

    /** Both are null if the call was refused at once. */
    private @Nullable Call call;

    private Budget.@Nullable Claim claim;

    protected Intake(EventExecutor loop, Connection connection) {
        this.loop = loop;
        this.connection = connection;
    }

    /** The memory of what has arrived, and has not been delivered as a request. */
    protected abstract long unreadBytes();

    /** Whether any bytes of responses have gone to the socket since the last call of this method. */
    protected abstract boolean hasSentMore();

    /** Ends the call at once, and drops what is queued for it. */
    protected abstract void reset(Http2Error error);

    /** A response in the form in which it is sent. */
    protected Response encode(Response response) {
        return response;
    }

    final EventExecutor loop() {
        return loop;
    }

    final Connection connection() {
        return connection;
    }

    /** Lets data in for a call. Without this, it is dropped. */
    void open(Call admitted, boolean isUnary) {
        claim = (isUnary ? connection.callRequests : connection.streamRequests)
                .newClaim(() -> admitted.execute(() -> refuse(admitted)));
        call = admitted;
        unary = isUnary;
    }

    final boolean wasOpened() {
        return call != null;
    }

    /** Whether the call is about to be refused. */
    final boolean isEvicted() {
        return claim != null && claim.isEvicted();
    }

    /** Whether data that arrives now may still be served. */
    public final boolean takesData() {
        return !done && call != null && call.isOpen() && !isEvicted();
    }

    /** Notes that a request has been delivered, and returns whether it may be served. */
    boolean maybeServe(int bytes) {
        // A request counts as it is after decompression.
        requestBytes = bytes;
        done = unary;
        // A refusal promises that a request has had no effect.
        return recount() && (!unary || Objects.requireNonNull(claim).maybePin());
    }

    final void onServed() {
        requestBytes = 0;
        recount();
    }

    /** Gives all memory back, after the call has ended. */
    void release() {
        requestBytes = 0;
        if (claim != null) {
            claim.resize(0);
        }
    }

    /** Counts {@link #unreadBytes} anew, and returns whether the call may go on. */
    public final boolean recount() {
        Budget.Claim own = Objects.requireNonNull(claim);
        own.resize(requestBytes + unreadBytes());
        return !own.isEvicted();
    }

    private void refuse(Call refused) {
        refused.close(Errors.TOO_MANY_REQUESTS);
        // This runs after gRPC's flush. A status waits behind responses that are not taken, and the requests with it.
        refused.execute(() -> {
            if (!refused.hasEnded()) {
                reset(Http2Error.ENHANCE_YOUR_CALM);
            }
        });
    }
}
