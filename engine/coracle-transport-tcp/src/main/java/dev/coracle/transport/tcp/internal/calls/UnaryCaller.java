package dev.coracle.transport.tcp.internal.calls;

import dev.coracle.transport.tcp.internal.spi.RaftifyService;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Makes unary gRPC calls to nodes in raftify's dialect. Thread-safe. */
public interface UnaryCaller {
    /** Returns whether the node at the given address is known to accept no frames. */
    boolean isRequiredFor(String address);

    /**
     * Sends a request. The future may be canceled.
     *
     * @param onEnd runs once, before the future gets the call's outcome
     * @throws IllegalArgumentException if the address is not {@code host:port}
     */
    CompletableFuture<byte[]> call(String address, CallRequest request, Duration timeout, Runnable onEnd);

    RaftifyService raftService(String address);

    /** Cancels all calls, and waits for their connections to close. Later calls fail. */
    void close(long timeoutMillis);
}
