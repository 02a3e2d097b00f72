package dev.coracle.internal.foundation.settings;

import dev.coracle.Heap;

/** Derives the default of {@code maxPendingBytes}, for members and clients, from the size of the heap. */
public final class PendingBytesDefault {
    private static final long MAX_BYTES = 64 << 20;

    /** An upper bound on what the limit counts for a request besides its command. */
    static final long OVERHEAD_BYTES = 256;

    private PendingBytesDefault() {}

    /** Returns an eighth of the heap and at most 64 MiB, but enough for two commands of the given size. */
    public static long of(Heap heap, int largestCommandBytes) {
        long share = heap.isKnown() ? Math.min(heap.maxBytes() / 8, MAX_BYTES) : MAX_BYTES;
        return Math.max(share, 2 * (largestCommandBytes + OVERHEAD_BYTES));
    }

    /**
     * Returns the limit for the requests of all processes together, given the default for a member's own. The transport
     * admits large requests for the same share of the heap, so the reserve keeps room for small ones, such as lease renewals.
     */
    static long withReserve(long defaultBytes) {
        return Math.max(defaultBytes, Math.min(defaultBytes + defaultBytes / 2, MAX_BYTES));
    }
}
