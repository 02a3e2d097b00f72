package dev.coracle.node.internal.propose;

/**
 * Lets a leader's proposals wait for others that are about to come, so that one write and one message carry all of them.
 *
 * <p>Callers that send a command, wait for its answer and send the next one come back together, right after a commit. Two
 * groups of such callers would take turns for ever, each waiting for the writes of the other. So proposals wait until what is
 * under way is committed and the callers that were answered are back.
 *
 * <p>Other callers take their time, and the wait was in vain. The next one comes later and later then, so that all waits
 * together cost next to nothing.
 */
public final class BatchingDelay {
    /** The longest wait: about two writes to a slow disk. */
    private static final long MAX_WAIT_NANOS = 10_000_000;

    /** The share of the callers that is not waited for, as its inverse. */
    private static final int STRAGGLER_DIVISOR = 8;

    /** Answered callers are expected back within this share of the time that the commit took, as its inverse. */
    private static final int RETURN_TIME_DIVISOR = 4;

    /** The same where a commit takes no time: two threads have to wake up. */
    private static final long MIN_RETURN_NANOS = 200_000;

    /** The longest pause after a wait in vain, in lengths of that wait. */
    private static final int MAX_PAUSE_FACTOR = 1024;

    /** How many callers were answered since proposals were last let go, and are not back. */
    private int expectedCallers;

    /** How many proposals came since then. Those before them may leave, even if one turn does not take all. */
    private int arrived;

    /** Until when those are expected. */
    private long returnNanos;

    /** When proposals were last let go. */
    private long releasedNanos;

    /** Whether proposals wait; since when, and until when at most. */
    private boolean waiting;

    private long waitStartNanos;
    private long waitEndNanos;

    /** The next pause, in lengths of a wait. It grows faster than it shrinks, so two of three waits must pay. */
    private int pauseFactor = 1;

    private long pauseEndNanos;

    /** Notes that callers are answered. */
    void answered(int callers, long nowNanos) {
        expectedCallers += callers;
        returnNanos = nowNanos + Math.max((nowNanos - releasedNanos) / RETURN_TIME_DIVISOR, MIN_RETURN_NANOS);
    }

    /** Notes that a caller has sent a command. */
    public void arrived() {
        arrived++;
        expectedCallers = Math.max(0, expectedCallers - 1);
    }

    /**
     * Tells whether the proposals that are there shall wait. Asked in each turn.
     *
     * @param ready the number of proposals that could leave
     * @param underWay the number of those in the log that are not committed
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

    /** How long the proposals may still wait; {@link Long#MAX_VALUE} if none do. */
    public long restNanos(long nowNanos) {
        return waiting ? Math.max(0, waitEndNanos - nowNanos) : Long.MAX_VALUE;
    }
}
