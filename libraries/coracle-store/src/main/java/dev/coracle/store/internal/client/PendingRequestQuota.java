package dev.coracle.store.internal.client;

import dev.coracle.Heap;
import dev.coracle.RaftException;
import dev.coracle.internal.foundation.settings.PendingBytesDefault;
import dev.coracle.store.internal.wire.Wire;

/**
 * Limits the number and total size of a process's pending requests. The cluster has its own limits on pending requests,
 * and this quota leaves room within them for the process's lease renewals. Thread-safe.
 */
final class PendingRequestQuota {
    private static final int MAX_REQUESTS = 4096;

    private final long maxBytes;
    private int requests;
    private long bytes;

    PendingRequestQuota(Heap heap) {
        maxBytes = PendingBytesDefault.of(heap, Wire.MAX_ENTRY_BYTES) / 2;
    }

    /** Reserves a request's share of the quota, or throws a retryable {@link RaftException} if the quota is used up. */
    synchronized void take(int sizeBytes) {
        if (requests == MAX_REQUESTS || bytes + sizeBytes > maxBytes) {
            throw StoreExceptionFactory.retryable(
                    RaftException.Kind.OVERLOADED,
                    "this process has " + MAX_REQUESTS + " requests or " + maxBytes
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
