package dev.coracle.node.internal.propose;

/**
 * Delays a leader's proposals when more are about to arrive, so that one disk write and one message can carry them all.
 * Used only by the node's event loop.
 *
 * <p>Many callers send their next command as soon as the previous one is answered. Without a delay, such callers can
 * split into two groups that alternate forever, each waiting for the other's write. So new proposals wait until the
 * entries in flight are committed, and the callers of those entries have proposed again.
 *
 * <p>If those callers do not propose again in time, the delay was wasted. Delaying is then suspended for longer and
 * longer periods, so that wasted delays cost almost nothing in total.
 */
public final class BatchingDelay {
    /** The longest delay of a proposal, which is about the duration of two writes to a slow disk. */
    private static final long MAX_WAIT_NANOS = 10_000_000;

    /**
     * A batch of proposals does not wait for the last few callers. It goes ahead once the number of callers still
     * expected is at most the batch's size divided by this number.
     */
    private static final int STRAGGLER_DIVISOR = 8;

    /**
     * Sets how long to wait for callers to send their next proposal after a commit. The wait is the time that the
     * commit took, divided by this number.
     */
    private static final int RETURN_TIME_DIVISOR = 4;

    /** The minimum time that callers are given to propose again after a commit. It allows for two thread wake-ups. */
    private static final long MIN_RETURN_NANOS = 200_000;

    /** The upper limit of {@link #pauseFactor}, the back-off after proposals were delayed in vain. */
    private static final int MAX_PAUSE_FACTOR = 1024;

    /**
     * The number of callers that were answered since the last batch was let through to the log, and have not proposed
     * again yet.
     */
    private int expectedCallers;

    /**
     * The number of proposals that arrived since the last batch was let through to the log. Older proposals are not
     * delayed again, even if they did not all fit into that batch.
     */
    private int arrived;

    /** The time by which the callers whose proposals were just committed are expected to propose again. */
    private long returnNanos;

    /** The time at which the last batch of proposals was let through to the log. */
    private long releasedNanos;

    /** Whether proposals are being delayed. The next two fields hold when the delay began and when it must end. */
    private boolean waiting;

    private long waitStartNanos;
    private long waitEndNanos;

    /**
     * The back-off after proposals were delayed in vain: no proposal is delayed for this many times the length of that
     * delay. The factor grows quickly when delays are in vain, and shrinks slowly when they produce larger batches.
     */
    private int pauseFactor = 1;

    private long pauseEndNanos;

    /** Records that the proposals of this many callers were committed, so those callers may soon propose again. */
    void answered(int callers, long nowNanos) {
        expectedCallers += callers;
        returnNanos = nowNanos + Math.max((nowNanos - releasedNanos) / RETURN_TIME_DIVISOR, MIN_RETURN_NANOS);
    }

    /** Records the arrival of a proposal. */
    public void arrived() {
        arrived++;
        expectedCallers = Math.max(0, expectedCallers - 1);
    }

    /**
     * Tells whether the waiting proposals should be delayed further. Called in each iteration of the event loop.
     *
     * @param ready the number of proposals that could be added to the log now
     * @param uncommitted the number of proposals that are in the log but not yet committed
     */
    public boolean shouldWait(int ready, int uncommitted, long nowNanos) {
        if (ready == 0) {
            waiting = false;
            return false;
        }
        if (ready > arrived) {
            return release(nowNanos);
        }
        if (uncommitted == 0 && expectedCallers <= ready / STRAGGLER_DIVISOR) {
            pauseFactor = waiting ? Math.max(1, pauseFactor / 2) : pauseFactor;
            return release(nowNanos);
        }
        if (!waiting) {
            if (pauseFactor > 1 && nowNanos - pauseEndNanos < 0) {
                return release(nowNanos);
            }
            waiting = true;
            waitStartNanos = nowNanos;
        }
        waitEndNanos = waitStartNanos + MAX_WAIT_NANOS;
        if (uncommitted == 0 && returnNanos - waitEndNanos < 0) {
            waitEndNanos = returnNanos;
        }
        if (nowNanos - waitEndNanos < 0) {
            return true;
        }
        pauseFactor = Math.min(4 * pauseFactor, MAX_PAUSE_FACTOR);
        pauseEndNanos = nowNanos + pauseFactor * Math.min(nowNanos - waitStartNanos, MAX_WAIT_NANOS);
        return release(nowNanos);
    }

    private boolean release(long nowNanos) {
        releasedNanos = nowNanos;
        waiting = false;
        expectedCallers = 0;
        arrived = 0;
        return false;
    }

    /** Returns the remaining delay of the waiting proposals, or {@link Long#MAX_VALUE} if none are being delayed. */
    public long restNanos(long nowNanos) {
        return waiting ? Math.max(0, waitEndNanos - nowNanos) : Long.MAX_VALUE;
    }
}
