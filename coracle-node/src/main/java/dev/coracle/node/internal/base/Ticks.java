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

    /** How many ticks a leader takes at once. With two, a heartbeat may be one tick late, so the timeout must allow for that. */
    private final int leaderStride;

    /** The most ticks that are counted at once. */
    private int maxDue;

    /** How many ticks may become due before the event loop needs a turn. */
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
            // Counting starts at the next moment of the phase. The last one would cut the first tick short, and with it
            // the time for which a restarted node withholds its vote.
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

    /** Tells whether the ticks fall at given moments, at which the event loop must ask to be run. */
    public boolean havePhase() {
        return phase != null;
    }

    /** Returns the time until the event loop must take its ticks. */
    public long restNanos(long nowNanos) {
        return started ? Math.max(0, upToNanos + stride * tickNanos - nowNanos) : 0;
    }

    /**
     * Lets a leader whose thread is shared rest until its next heartbeat. All leaders with the same phase choose the same
     * ticks, so their heartbeats share a frame.
     */
    public void restAsLeader() {
        setStride(leaderStride - Math.floorMod(Math.floorDiv(upToNanos, tickNanos), leaderStride));
    }

    /**
     * Lets any other node rest until a heartbeat is overdue, so that an idle follower needs no turns but those for its
     * messages. A turn takes the ticks before the messages, so they count as if each had been taken in time.
     */
    public void restAsFollower(long leaderHeardAtTick) {
        setStride((int) Math.max(1, leaderHeardAtTick + leaderStride + 1 - count));
    }

    /**
     * Ticks that are missed beyond the stride are skipped. On an overloaded host, time then slows down. Otherwise late leaders
     * would send extra heartbeats and late followers would campaign, which would add to the load. Slow ticks are safe, because a
     * leader's lease ends by the clock.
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
