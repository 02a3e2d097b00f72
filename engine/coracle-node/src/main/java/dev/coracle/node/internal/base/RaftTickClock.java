package dev.coracle.node.internal.base;

import org.jspecify.annotations.Nullable;

/**
 * Converts elapsed time into ticks, the time unit of the Raft core. Used only by the node's event loop.
 *
 * <p>When the process resumes after a pause, it catches up on the missed ticks. It catches up on at most one election
 * timeout, because that is enough to trigger every Raft timer.
 */
public final class RaftTickClock {
    private final long tickNanos;
    private final @Nullable Double phase;

    /**
     * The number of ticks between a leader's wake-ups, if its event loop shares a thread with other nodes. It is 1 or
     * 2. With 2, a heartbeat can be one tick late, so 2 is used only if the election timeout can tolerate that.
     */
    private final int leaderStride;

    /** The maximum number of ticks that one call of {@link #takeDue} returns. */
    private int maxDue;

    /** The maximum number of ticks for which the event loop may sleep. */
    private int stride = 1;

    /** Whether {@link #takeDue} has been called. Its first call sets the time from which ticks are counted. */
    private boolean started;

    /** The time up to which elapsed time has been converted into ticks. It advances only by whole ticks. */
    private long upToNanos;

    /** The number of ticks counted so far. It leaves out ticks that were skipped, for example in a long pause. */
    private long count;

    public RaftTickClock(NodeSettings settings) {
        tickNanos = settings.tickNanos;
        maxDue = settings.electionTicks;
        phase = settings.tickPhase;
        leaderStride =
                settings.heartbeatTicks % 2 == 0 && settings.electionTicks >= 2 * settings.heartbeatTicks ? 2 : 1;
    }

    /** Returns the number of ticks counted so far. */
    public long now() {
        return count;
    }

    /**
     * Returns the number of ticks that have become due since the last call. The caller must call {@link #increment}
     * once for each of them.
     */
    public int takeDue(long nowNanos) {
        if (!started) {
            started = true;
            // If ticks are aligned to fixed clock times (tickPhase), start counting at the next such time rather than
            // the previous one. Otherwise the first tick would be too short, and a restarted node could vote before the
            // leader's lease has expired.
            upToNanos = phase == null
                    ? nowNanos
                    : nowNanos + Math.floorMod((long) (phase * tickNanos) - nowNanos, tickNanos);
        }
        long due = (nowNanos - upToNanos) / tickNanos;
        if (due <= 0) {
            return 0;
        }
        upToNanos += due * tickNanos;
        return (int) Math.min(due, maxDue);
    }

    /**
     * Checks whether ticks are aligned to fixed points in time by the {@code tickPhase} setting. If so, the event loop
     * schedules its own wake-up for each tick.
     */
    public boolean havePhase() {
        return phase != null;
    }

    /** Returns the time until the event loop must process its due ticks. */
    public long restNanos(long nowNanos) {
        return started ? Math.max(0, upToNanos + stride * tickNanos - nowNanos) : 0;
    }

    /**
     * Lets a leader's event loop sleep until its next heartbeat is due. Leaders in one process whose ticks are aligned
     * wake up at the same time, so that their heartbeats can be sent in one network frame.
     */
    public void restAsLeader() {
        setStride(leaderStride - Math.floorMod(Math.floorDiv(upToNanos, tickNanos), leaderStride));
    }

    /**
     * Lets the event loop of a follower or candidate sleep until the leader's next heartbeat is overdue. An idle
     * follower then normally wakes up only for messages. Ticks are processed late as a result. This is harmless,
     * because the event loop processes all due ticks before it handles a message.
     */
    public void restAsFollower(long leaderHeardAtTick) {
        setStride((int) Math.max(1, leaderHeardAtTick + leaderStride + 1 - count));
    }

    /**
     * Sets the maximum number of ticks that one iteration of the event loop processes. If the loop runs later than
     * that, the extra ticks are dropped, which slows Raft's clock in an overloaded process. That avoids extra
     * heartbeats and elections, which would add to the load. It is safe because leader leases are measured in real
     * time, not in ticks.
     */
    private void setStride(int ticks) {
        stride = ticks;
        maxDue = ticks;
    }

    public void increment() {
        count++;
    }

    /** Discards the ticks that became due before {@code nowNanos} and that {@link #takeDue} has not returned yet. */
    public void discardDueBefore(long nowNanos) {
        if (started) {
            upToNanos += Math.max(0, nowNanos - upToNanos) / tickNanos * tickNanos;
        }
    }
}
