package dev.coracle.transport.tcp.internal.port;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits one Raft group's share of a host's pending requests, so that a flooded group cannot starve the others.
 * Thread-safe.
 *
 * <p>An eighth of the host's capacity is a reserve. A group may add a request if either of these conditions holds:
 *
 * <ul>
 *   <li>The group uses less than six times the capacity that is still free outside the reserve. A single busy group can
 *       thus reach three quarters of the host's capacity.
 *   <li>The group uses less than 1/32 of all free capacity, including the reserve. This amount is small, so most of the
 *       reserve stays available even if several groups are flooded.
 * </ul>
 */
public final class GroupRequestQuota {
    private static final int HELD_PER_FREE = 6;
    private static final int RESERVE_DIVISOR = 8;
    private static final int SMALL_SHARE_DIVISOR = 32;

    private final AtomicLong calls = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();

    /**
     * Tries to add a request to the group's share. Returns false if the share is used up. If the result is true, the
     * caller must call {@link #release} when the request ends.
     */
    public boolean maybeTake(int size, long freeCalls, long maxCalls, long freeBytes, long maxBytes) {
        long otherCalls = calls.getAndIncrement();
        long otherBytes = bytes.getAndAdd(size);
        // Always admit a request if the group has no other pending request. Also exempt small requests from the group's
        // byte limit. The host's overall limits still apply in both cases.
        boolean fits = otherCalls == 0
                || (mayGrow(otherCalls, freeCalls, maxCalls)
                        && (size <= RequestMemoryLimiter.SMALL_BYTES || mayGrow(otherBytes, freeBytes, maxBytes)));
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
