package dev.coracle.transport.grpc.internal.port;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limits the total memory of incoming requests, from their arrival until their calls end. This class is also a gRPC
 * stream tracer, so that it can count the bytes of requests that have arrived only partly. gRPC buffers such requests
 * for all calls concurrently. Thread-safe.
 */
public final class RequestMemoryLimiter extends ServerStreamTracer.Factory {
    /** The default memory limit for requests. All transports in the process share it, because they share the heap. */
    public static final RequestMemoryLimiter PROCESS =
            new RequestMemoryLimiter(Runtime.getRuntime().maxMemory() / 8);

    /** A request up to this size is never refused, so that joins, administration and small commands get through. */
    static final int SMALL_BYTES = 2 << 10;

    private static final Context.Key<Account> ACCOUNT = Context.key("coracle-request-bytes");

    private final long maxBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    public RequestMemoryLimiter(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Returns this limiter if it allows at least {@code bytes}. Otherwise returns a new, independent limiter of that
     * size.
     */
    public RequestMemoryLimiter atLeast(long bytes) {
        return bytes <= maxBytes ? this : new RequestMemoryLimiter(bytes);
    }

    /**
     * Adds newly arrived bytes to the memory usage, and returns whether their request may proceed. The caller must
     * release the bytes later, even if this method returns false.
     *
     * @param requestBytes the size of the request so far
     */
    public boolean add(long arrivedBytes, long requestBytes) {
        // Exclude this request's own bytes when comparing with the limit. Otherwise a request that is larger than the
        // limit could never be served.
        return usedBytes.addAndGet(arrivedBytes) - requestBytes <= maxBytes || requestBytes <= SMALL_BYTES;
    }

    public long maxBytes() {
        return maxBytes;
    }

    /** Returns the number of free bytes, which is negative if usage exceeds the limit. */
    public long freeBytes() {
        return maxBytes - usedBytes.get();
    }

    public void release(long bytes) {
        usedBytes.addAndGet(-bytes);
    }

    /**
     * Starts counting the current gRPC call's incoming bytes against the memory limit. If the limit is exceeded,
     * {@code refuse} runs once, on the call's event loop.
     */
    public static void limitCurrentCall(Runnable refuse) {
        ACCOUNT.get().refuse = refuse;
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new Account();
    }

    private final class Account extends ServerStreamTracer {
        /** The action that refuses the call, or null while the call is not counted against the memory limit. */
        private volatile @Nullable Runnable refuse;

        private long bytes;

        @Override
        public Context filterContext(Context context) {
            return context.withValue(ACCOUNT, this);
        }

        @Override
        public synchronized void inboundWireSize(long arrived) {
            Runnable action = refuse;
            if (action == null) {
                return;
            }
            bytes += arrived;
            if (!add(arrived, bytes)) {
                stop();
                action.run();
            }
        }

        @Override
        public void streamClosed(Status status) {
            stop();
        }

        private synchronized void stop() {
            refuse = null;
            release(bytes);
            bytes = 0;
        }
    }
}
