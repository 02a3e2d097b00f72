package dev.coracle.transport.grpc.internal.port;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits one group's share of a host's pending requests, so that a flooded group cannot starve the others. Thread-safe.
 *
 * <p>An eighth of the host's limit is a reserve. A group may hold six times the free capacity outside the reserve, so a
 * single group can get three quarters of the limit. A group may always hold 1/32 of all free capacity. Groups that are
 * flooded one after another therefore leave most of the reserve to the others.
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
