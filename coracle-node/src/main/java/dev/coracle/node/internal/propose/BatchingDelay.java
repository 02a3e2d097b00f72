package dev.coracle.node.internal.propose;

/**
 * Delays a leader's proposals when more are about to arrive, so that one disk write and one message can carry them all.
 * Proposals that enter the log together are called a batch. Used only by the node's event loop.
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
     * Keeps a large batch from waiting for a few slow callers. The delay can end once the number of callers that are
     * still expected is at most the batch size divided by this number.
     */
    private static final int STRAGGLER_DIVISOR = 8;

    /**
     * After a commit, the callers that were answered get some time to propose again. That time is the duration of the
     * commit divided by this number.
     */
    private static final int RETURN_TIME_DIVISOR = 4;

    /** The minimum time that callers are given to propose again after a commit. It allows for two thread wake-ups. */
    private static final long MIN_RETURN_NANOS = 200_000;

    /**
     * The upper limit of {@link #pauseFactor}, which sets how long this class stops delaying proposals after a delay
     * has timed out.
     */
    private static final int MAX_PAUSE_FACTOR = 1024;

    /**
     * The number of callers that are expected to propose soon, because their previous proposal was just committed.
     * Reset to 0 whenever waiting proposals are allowed into the log.
     */
    private int expectedCallers;

    /**
     * Counts the proposals that have arrived since the last batch was allowed into the log. It serves to avoid delaying
     * a proposal twice: if more proposals are waiting than have arrived, some are left over from that batch.
     */
    private int arrived;

    /** The time by which the callers whose proposals were just committed are expected to propose again. */
    private long returnNanos;

    /** The last time that {@link #shouldWait} allowed waiting proposals into the log. */
    private long releasedNanos;

    /**
     * Whether proposals are being delayed. If so, the delay runs from {@code waitStartNanos} to {@code waitEndNanos}.
     */
    private boolean waiting;

    private long waitStartNanos;
    private long waitEndNanos;

    /**
     * Sets how long delaying is suspended after a wasted delay, one that timed out before the expected proposals
     * arrived. The pause lasts this many times as long as the wasted delay. Each wasted delay quadruples the factor,
     * and each successful delay halves it.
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
