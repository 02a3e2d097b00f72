package dev.coracle.node.internal.propose;

/**
 * Delays a leader's proposals when more are about to arrive, so that they can share one disk write and one message.
 * Used only by the node's event loop.
 *
 * <p>Many callers send their next command as soon as the previous one completes. Without a delay, such callers can
 * split into two groups that alternate forever, each waiting for the other's disk write. This class merges them into
 * one batch. It holds back new proposals until the entries in flight are committed and their callers have proposed
 * again.
 *
 * <p>Delaying does not help if proposals arrive independently of responses. The class therefore compares the latency
 * that each delay adds with the latency that it saves. If delays cost more than they save, it suspends them for
 * increasingly long periods.
 *
 * <p>If the node's thread is overloaded, proposals simply wait until the entries in flight are committed. Larger
 * batches then reduce the CPU load for all Raft groups on that thread.
 */
public final class BatchingDelay {
    /** The longest delay of a proposal, which is about the duration of two writes to a slow disk. */
    private static final long MAX_WAIT_NANOS = 10_000_000;

    /** The longest delay on an overloaded host, where a commit also waits for the other groups. */
    private static final long MAX_OVERLOAD_WAIT_NANOS = 30_000_000;

    /**
     * A batch of this many proposals is not delayed. The fixed cost of a commit is then small compared with the cost of
     * its entries, and having several batches in flight lets the members work in parallel.
     */
    private static final int FULL_BATCH = 160;

    /** On an overloaded host, a batch of this many bytes is not delayed. */
    private static final int FULL_BATCH_BYTES = 64 << 10;

    /**
     * Keeps a large batch of proposals from waiting for a few slow callers. The batch is released once at most
     * {@code batchSize / STRAGGLER_DIVISOR} of the expected proposals are missing.
     */
    private static final int STRAGGLER_DIVISOR = 8;

    /**
     * Once two thirds of the callers of the previous batch have proposed again, the next batch stops waiting if no
     * proposal arrives for this long. The remaining callers may be unable to propose, because a transport can hold back
     * requests until earlier ones have completed.
     */
    private static final long GAP_NANOS = 100_000;

    /**
     * How long the next batch waits for the previous batch's callers to send new proposals, as a multiple of the last
     * commit's duration. The commit duration serves as an estimate of a network round trip, which a remote caller needs
     * before its next proposal arrives.
     */
    private static final int RETURN_TIME_FACTOR = 2;

    /** The minimum time that callers are given to propose again after a commit. It allows for two thread wake-ups. */
    private static final long MIN_RETURN_NANOS = 200_000;

    /**
     * How much net latency the delaying of proposals may add before it is suspended, as a multiple of a commit's
     * duration. Some allowance is needed, because merging two alternating groups of callers into one batch adds latency
     * once before it saves any.
     */
    private static final int CREDIT_COMMITS = 2;

    /**
     * The maximum saved latency that may offset the cost of later batching delays, as a multiple of a commit's
     * duration. The cap ensures that delays are suspended soon after they stop paying off.
     */
    private static final int MAX_SAVED_COMMITS = 8;

    /**
     * The upper limit of {@link #pauseFactor}, which determines how long batching delays stay suspended after they have
     * failed to pay off.
     */
    private static final int MAX_PAUSE_FACTOR = 1024;

    /**
     * The number of callers that are expected to propose soon, because their previous proposal was just committed.
     * Reset to 0 whenever waiting proposals are allowed into the log.
     */
    private int expectedCallers;

    /**
     * The number of proposals that have arrived since the last batch was released to the log. If more proposals than
     * this are waiting, some are left over from that batch, and are not delayed a second time.
     */
    private int arrived;

    private long arrivedBytes;

    /** The time by which the callers whose proposals were just committed are expected to propose again. */
    private long returnNanos;

    /** The last time that {@link #shouldWait} allowed waiting proposals into the log. */
    private long releasedNanos;

    /** How long the last commit took, up to {@link #MAX_WAIT_NANOS}. */
    private long commitNanos;

    /** The time at which proposals were last committed, or a proposal last arrived. */
    private long progressNanos;

    /** The number of proposals that are being delayed. The delay runs from {@code waitStartNanos} to {@code waitEndNanos}. */
    private int delayed;

    private long waitStartNanos;
    private long waitEndNanos;

    /**
     * The net benefit of the current batching delay: the latency that it has saved, minus the latency that it has
     * added, summed over its proposals. It is up to date as of {@code countedNanos}.
     */
    private long gainNanos;

    private long countedNanos;

    /**
     * The latency that batching delays have saved minus the latency that they have added, per proposal, since delays
     * were last suspended. If this balance falls too far below zero, delays are suspended again.
     */
    private long balanceNanos;

    /** The total time for which proposals have been held back since batching delays were last suspended. */
    private long spentNanos;

    /**
     * Determines how long the next suspension of batching delays lasts: this factor times the total time spent in
     * delays since the last suspension. The factor is quadrupled at each suspension. It is halved whenever delays have
     * saved more latency than they added, or have filled a batch.
     */
    private int pauseFactor = 1;

    private long pauseEndNanos;
    private boolean paused;

    private boolean overloaded;

    /**
     * Whether the node's thread was overloaded during the current batching delay. Such a delay is not used to judge
     * whether delays pay off, because it follows different rules.
     */
    private boolean metOverload;

    /** Sets whether the thread that this node shares with other groups is overloaded. */
    public void setOverloaded(boolean value) {
        overloaded = value;
    }

    /** Records that the proposals of this many callers were committed, so those callers may soon propose again. */
    void answered(int callers, long nowNanos) {
        expectedCallers += callers;
        commitNanos = Math.min(nowNanos - releasedNanos, MAX_WAIT_NANOS);
        returnNanos = nowNanos + Math.max(RETURN_TIME_FACTOR * commitNanos, MIN_RETURN_NANOS);
        progressNanos = nowNanos;
    }

    /** Records the arrival of a proposal. */
    public void arrived(long bytes, long nowNanos) {
        arrived++;
        arrivedBytes += bytes;
        expectedCallers = Math.max(0, expectedCallers - 1);
        progressNanos = nowNanos;
    }

    /**
     * Tells whether the waiting proposals should be delayed further. Called in each iteration of the event loop.
     *
     * @param ready the number of proposals that could be added to the log now
     * @param uncommitted the number of proposals that are in the log but not yet committed
     */
    public boolean shouldWait(int ready, int uncommitted, long nowNanos) {
        if (ready == 0) {
            delayed = 0;
            return false;
        }
        paused &= nowNanos - pauseEndNanos < 0;
        metOverload = overloaded || (metOverload && delayed > 0);
        if (delayed == 0) {
            waitStartNanos = nowNanos;
            gainNanos = 0;
        } else {
            gainNanos += (uncommitted == 0 ? (ready - delayed) * commitNanos : 0) - delayed * (nowNanos - countedNanos);
        }
        countedNanos = nowNanos;
        waitEndNanos = waitEnd(ready, uncommitted, nowNanos);
        if (nowNanos - waitEndNanos < 0) {
            delayed = ready;
            return true;
        }
        if (delayed > 0 && !metOverload) {
            account(ready, nowNanos);
        }
        releasedNanos = nowNanos;
        delayed = 0;
        expectedCallers = 0;
        arrived = 0;
        arrivedBytes = 0;
        return false;
    }

    /**
     * Returns the time until which the waiting proposals should be delayed, assuming that no further proposal arrives
     * or commits.
     */
    private long waitEnd(int ready, int uncommitted, long nowNanos) {
        if (ready > arrived || ready >= FULL_BATCH) {
            return nowNanos;
        }
        if (overloaded) {
            return uncommitted > 0 && arrivedBytes < FULL_BATCH_BYTES
                    ? waitStartNanos + MAX_OVERLOAD_WAIT_NANOS
                    : nowNanos;
        }
        if (paused) {
            return nowNanos;
        }
        long latestNanos = waitStartNanos + MAX_WAIT_NANOS;
        if (uncommitted > 0) {
            return latestNanos;
        }
        if (expectedCallers <= ready / STRAGGLER_DIVISOR) {
            return nowNanos;
        }
        long endNanos = expectedCallers <= ready / 2 ? progressNanos + GAP_NANOS : returnNanos;
        return endNanos - latestNanos < 0 ? endNanos : latestNanos;
    }

    /** Records the cost and savings of a finished delay, and suspends delaying if it costs more than it saves. */
    private void account(int batchSize, long nowNanos) {
        if (batchSize < FULL_BATCH) {
            balanceNanos = Math.min(balanceNanos + gainNanos / batchSize, MAX_SAVED_COMMITS * commitNanos);
            spentNanos = Math.min(spentNanos + nowNanos - waitStartNanos, MAX_WAIT_NANOS);
        }
        if (balanceNanos > 0 || batchSize >= FULL_BATCH) {
            pauseFactor = Math.max(1, pauseFactor / 2);
        } else if (balanceNanos < -CREDIT_COMMITS * commitNanos) {
            pauseFactor = Math.min(4 * pauseFactor, MAX_PAUSE_FACTOR);
            pauseEndNanos = nowNanos + pauseFactor * spentNanos;
            paused = true;
            balanceNanos = 0;
            spentNanos = 0;
        }
    }

    /** Returns the remaining delay of the waiting proposals, or {@link Long#MAX_VALUE} if none are being delayed. */
    public long restNanos(long nowNanos) {
        return delayed > 0 ? Math.max(0, waitEndNanos - nowNanos) : Long.MAX_VALUE;
    }
}
