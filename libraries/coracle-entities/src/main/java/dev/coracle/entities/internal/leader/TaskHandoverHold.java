package dev.coracle.entities.internal.leader;

/**
 * Keeps a leader from starting tasks during a planned handover. The hold expires unless it is renewed. Transfers that
 * follow each other closely, such as those to different successors, count as one handover. Not thread-safe.
 */
final class TaskHandoverHold {
    private boolean hasBegun;
    private boolean isResumed;
    private long beginNanos;
    private long expiryNanos;

    /** Begins or renews the hold, and returns how long the handover has lasted. */
    long renew(long nowNanos, long holdNanos) {
        if (!hasBegun || nowNanos - expiryNanos >= 0) {
            beginNanos = nowNanos;
        }
        hasBegun = true;
        isResumed = false;
        expiryNanos = nowNanos + holdNanos;
        return nowNanos - beginNanos;
    }

    void resume() {
        isResumed = true;
    }

    /** Returns the time until tasks may start, or 0 if they may start now. */
    long remainingNanos(long nowNanos) {
        return hasBegun && !isResumed ? Math.max(0, expiryNanos - nowNanos) : 0;
    }
}
