package dev.coracle.transport.tcp.internal.port;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory of replies that wait to be written. Clients and members have separate pools, and so do small and
 * large replies, so that slow readers of large replies cannot displace the results of ordinary commands. Thread-safe.
 */
public final class ReplyMemoryLimiter {
    /** The default memory limit for replies. All transports in the process share it, because they share the heap. */
    public static final ReplyMemoryLimiter PROCESS =
            new ReplyMemoryLimiter(Runtime.getRuntime().maxMemory() / 8);

    private static final int SMALL_BYTES = 16 << 10;

    private final Pool large;
    private final Pool small;
    private final Pool reservedLarge;
    private final Pool reservedSmall;

    public ReplyMemoryLimiter(long maxBytes) {
        large = new Pool(maxBytes);
        small = new Pool(maxBytes / 4);
        reservedLarge = new Pool(maxBytes);
        reservedSmall = new Pool(maxBytes / 4);
    }

    /**
     * Returns the memory pool for a response of the given size. {@code reserved} selects the pools that are reserved
     * for cluster members.
     */
    Pool poolFor(int sizeBytes, boolean reserved) {
        if (sizeBytes <= SMALL_BYTES) {
            return reserved ? reservedSmall : small;
        }
        return reserved ? reservedLarge : large;
    }

    /**
     * Counts the bytes of pending replies against a limit. A reply is accepted as long as the limit has not been
     * exceeded yet, so even a reply that is larger than the limit can be sent.
     */
    static final class Pool {
        private final long maxBytes;
        private final AtomicLong usedBytes = new AtomicLong();

        private Pool(long maxBytes) {
            this.maxBytes = maxBytes;
        }

        boolean maybeTake(int bytes) {
            return usedBytes.getAndUpdate(used -> used <= maxBytes ? used + bytes : used) <= maxBytes;
        }

        void release(long bytes) {
            usedBytes.addAndGet(-bytes);
        }

        boolean isHalfFull() {
            return usedBytes.get() > maxBytes / 2;
        }

        boolean isFull() {
            return usedBytes.get() > maxBytes;
        }
    }
}
