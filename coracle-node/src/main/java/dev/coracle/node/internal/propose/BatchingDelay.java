package dev.coracle.node.internal.propose;

/**
 * Delays a leader's proposals when more are about to arrive, so that one disk write and one message can carry them all.
 * Proposals that enter the log together are called a batch. Used only by the node's event loop.
 *
 * <p>Many callers send their next command as soon as the previous one is answered. Without a delay, such callers can
 * split into groups that alternate forever, each waiting for the other's write. So new proposals wait until the
 * entries in flight are committed, and the callers of those entries have proposed again.
 *
 * <p>Each delay is accounted for. It costs the time that its proposals have waited, and saves a commit for each proposal
 * that has joined them after the last commit. If proposals arrive independently of the answers, it costs more than it
 * saves, at any rate. Delaying is then suspended for longer and longer periods, so that it costs almost nothing in total.
 *
 * <p>An overloaded host follows a simpler rule: proposals wait just until those in flight are committed. Most of their
 * latency is then spent in queues for the processor, and larger batches shorten those queues for all groups.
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
     * Keeps a large batch from waiting for a few slow callers. The delay can end once the number of callers that are
     * still expected is at most the batch size divided by this number.
     */
    private static final int STRAGGLER_DIVISOR = 8;

    /**
     * Once two thirds of the expected callers have proposed again, the delay ends if no proposal arrives for this long.
     * The remaining callers may be blocked, because the transport holds a small bundle of requests until earlier
     * bundles have responses.
     */
    private static final long GAP_NANOS = 100_000;

    /**
     * The time that callers get to propose again after a commit, as a multiple of the commit's duration. Remote callers
     * need a round trip, which takes about as long as a commit.
     */
    private static final int RETURN_TIME_FACTOR = 2;

    /** The minimum time that callers are given to propose again after a commit. It allows for two thread wake-ups. */
    private static final long MIN_RETURN_NANOS = 200_000;

    /**
     * Delaying is suspended once its net cost exceeds the duration of this many commits. Merging alternating groups of
     * callers into one batch costs that much.
     */
    private static final int CREDIT_COMMITS = 2;

    /**
     * Caps the accumulated savings at the duration of this many commits, so that a change in the load is noticed
     * quickly.
     */
    private static final int MAX_SAVED_COMMITS = 8;

    /** The upper limit of {@link #pauseFactor}. */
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

    private long arrivedBytes;

    /** The time by which the callers whose proposals were just committed are expected to propose again. */
    private long returnNanos;

    /** The last time that {@link #shouldWait} allowed waiting proposals into the log. */
    private long releasedNanos;

    /** How long the last commit took, up to {@link #MAX_WAIT_NANOS}. */
    private long commitNanos;

    /** The time of the last commit or arrival. */
    private long progressNanos;

    /** The number of proposals that are being delayed. The delay runs from {@code waitStartNanos} to {@code waitEndNanos}. */
    private int delayed;

    private long waitStartNanos;
    private long waitEndNanos;

    /**
     * The total latency that the current delay has saved its proposals, minus the latency that it has added, up to
     * {@code countedNanos}.
     */
    private long gainNanos;

    private long countedNanos;

    /** The sum of the net latency savings per proposal of all delays since delaying was last suspended. */
    private long balanceNanos;

    /** The total duration of all delays since delaying was last suspended. */
    private long spentNanos;

    /**
     * The length of the next suspension of delaying, as a multiple of the time spent in the preceding delays. Each
     * suspension quadruples the factor. Each delay that leaves the balance positive, or fills a batch, halves it.
     */
    private int pauseFactor = 1;

    private long pauseEndNanos;
    private boolean paused;

    private boolean overloaded;

    /**
     * Whether the host was overloaded during the current delay. Such a delay does not show whether ordinary delays are
     * worthwhile.
     */
    private boolean metOverload;

    /** Says whether the thread that this node shares with other groups is overloaded. */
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

    /** Returns the time at which the delay ends unless something changes. */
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
