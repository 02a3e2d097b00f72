package dev.coracle.transport.grpc.internal.port;

import java.util.concurrent.atomic.AtomicLong;

/**
 * One group's share of a host's open requests. An eighth of the host's limit is a reserve. A group may hold six times as much as is
 * free outside the reserve, so one group alone gets three quarters. It may always hold 1/32 of all that is free. Groups that are
 * flooded one after another, and keep their requests, therefore leave most of the reserve to the others. Thread-safe.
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
        // The host's own limits apply as well. They alone decide about a group's first request, and the bytes of small
        // ones.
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
