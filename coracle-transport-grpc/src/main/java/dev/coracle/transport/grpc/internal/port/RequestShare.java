package dev.coracle.transport.grpc.internal.port;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits how many of a host's pending requests may belong to one Raft group, so that a flooded group cannot starve the
 * others. Thread-safe.
 *
 * <p>An eighth of the host's limit is set aside as a reserve. A group may use up to six times as much as is still free
 * outside the reserve, which lets a single busy group reach three quarters of the host's limit. Regardless of that
 * rule, a group may use 1/32 of the total free capacity. Most of the reserve therefore stays available even if several
 * groups are flooded.
 */
public final class RequestShare {
    private static final int HELD_PER_FREE = 6;
    private static final int RESERVE_DIVISOR = 8;
    private static final int SMALL_SHARE_DIVISOR = 32;

    private final AtomicLong calls = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();

    /** Counts a request until {@link #release}, unless the group has used up its share. */
    public boolean maybeTake(int size, long freeCalls, long maxCalls, long freeBytes, long maxBytes) {
        long otherCalls = calls.getAndIncrement();
        long otherBytes = bytes.getAndAdd(size);
        // A group's first request, and the bytes of small requests, are subject only to the host's overall limits.
        boolean fits = otherCalls == 0
                || (mayGrow(otherCalls, freeCalls, maxCalls)
                        && (size <= RequestBudget.SMALL_BYTES || mayGrow(otherBytes, freeBytes, maxBytes)));
        if (!fits) {
            release(size);
        }
        return fits;
    }

    private static boolean mayGrow(long held, long free, long limit) {
        return held / HELD_PER_FREE < free - limit / RESERVE_DIVISOR || held < free / SMALL_SHARE_DIVISOR;
    }

    public void release(int size) {
        calls.decrementAndGet();
        bytes.addAndGet(-size);
    }
}
