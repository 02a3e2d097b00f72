package dev.coracle.node.internal.base;

import org.jspecify.annotations.Nullable;

/**
 * Converts elapsed time into ticks, the time unit of the Raft core. Used only by the node's event loop.
 *
 * <p>When the process resumes after a pause, the missed ticks become due at once. At most one election timeout of them
 * is counted, because any longer pause has the same effect.
 */
public final class Ticks {
    private final long tickNanos;
    private final @Nullable Double phase;

    /**
     * The number of ticks that a leader processes together. With two, a heartbeat may be one tick late, so the election
     * timeout must allow for that.
     */
    private final int leaderStride;

    /** The maximum number of ticks that one call of {@link #takeDue} returns. */
    private int maxDue;

    /** The number of ticks that may become due before the event loop must run again. */
    private int stride = 1;

    /** Whether {@link #takeDue} has been called. Its first call sets the time from which ticks are counted. */
    private boolean started;

    /** The time up to which elapsed time has been converted into ticks. It advances only by whole ticks. */
    private long upToNanos;

    /** The number of ticks counted so far. It leaves out ticks that were skipped, for example in a long pause. */
    private long count;

    public Ticks(NodeSettings settings) {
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
            // Start counting at the next aligned tick time. Starting at the previous one would shorten the first tick,
            // and with it the period in which a restarted node must not vote.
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

    /** Checks whether ticks are aligned to fixed times, at which the event loop must schedule its own wake-ups. */
    public boolean havePhase() {
        return phase != null;
    }

    /** Returns the time until the event loop must process its due ticks. */
    public long restNanos(long nowNanos) {
        return started ? Math.max(0, upToNanos + stride * tickNanos - nowNanos) : 0;
    }

    /**
     * Lets a leader on a shared thread sleep until its next heartbeat. All leaders with the same tick offset wake at
     * the same ticks, so their heartbeats share a network frame.
     */
    public void restAsLeader() {
        setStride(leaderStride - Math.floorMod(Math.floorDiv(upToNanos, tickNanos), leaderStride));
    }

    /**
     * Lets a non-leader sleep until a heartbeat is overdue, so that an idle follower wakes only for messages. The event
     * loop processes ticks before messages, so the delayed ticks have the same effect as punctual ones.
     */
    public void restAsFollower(long leaderHeardAtTick) {
        setStride((int) Math.max(1, leaderHeardAtTick + leaderStride + 1 - count));
    }

    /**
     * Sets how many ticks may become due between iterations of the event loop. Further missed ticks are skipped, so
     * Raft's time slows down on an overloaded host. Otherwise late leaders would send extra heartbeats and late
     * followers would campaign, adding to the load. Slow ticks are safe, because leader leases expire by the clock.
     */
    private void setStride(int ticks) {
        stride = ticks;
        maxDue = ticks;
    }

    /** Counts one tick. */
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
