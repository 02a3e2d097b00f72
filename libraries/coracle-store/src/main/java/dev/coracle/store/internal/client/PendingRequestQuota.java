package dev.coracle.store.internal.client;

import dev.coracle.RaftException;

/**
 * Limits the number and total size of a process's pending requests. The cluster has its own limits on pending requests,
 * and this quota leaves room within them for the process's lease renewals. Thread-safe.
 */
final class PendingRequestQuota {
    private static final int MAX_REQUESTS = 4096;
    private static final long MAX_BYTES = 32 << 20;

    private int requests;
    private long bytes;

    /** Reserves a request's share of the quota, or throws a retryable {@link RaftException} if the quota is used up. */
    synchronized void take(int sizeBytes) {
        if (requests == MAX_REQUESTS || bytes + sizeBytes > MAX_BYTES) {
            throw StoreExceptionFactory.retryable(
                    RaftException.Kind.OVERLOADED,
                    "this process has " + MAX_REQUESTS + " requests or " + MAX_BYTES
                            + " bytes of them pending, which is the limit; wait for some to complete");
        }
        requests++;
        bytes += sizeBytes;
    }

    synchronized void release(int sizeBytes) {
        requests--;
        bytes -= sizeBytes;
    }
}
