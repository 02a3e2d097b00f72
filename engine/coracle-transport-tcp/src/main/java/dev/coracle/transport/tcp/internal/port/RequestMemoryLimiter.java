package dev.coracle.transport.tcp.internal.port;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the total memory of incoming requests, from their arrival until their calls end. Thread-safe.
 */
public final class RequestMemoryLimiter {
    /** The default memory limit for requests. All transports in the process share it, because they share the heap. */
    public static final RequestMemoryLimiter PROCESS =
            new RequestMemoryLimiter(Runtime.getRuntime().maxMemory() / 8);

    /** A request up to this size is never refused, so that joins, administration and small commands get through. */
    static final int SMALL_BYTES = 2 << 10;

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
}
