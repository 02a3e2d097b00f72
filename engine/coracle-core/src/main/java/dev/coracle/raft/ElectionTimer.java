package dev.coracle.raft;

/** Counts the ticks since the last message from a leader, against a randomized election timeout. */
final class ElectionTimer {
    private final int electionTicks;
    private final int minTicks;
    private final int maxTicks;
    private final RandomSource random;
    private int elapsedTicks;

    /** The current randomized timeout, which is in [minTicks, maxTicks) unless a test has set it. */
    private int limitTicks;

    /** An application-defined delay that is added to every election timeout, so that other servers campaign first. */
    private long delayTicks;

    ElectionTimer(RaftConfig config) {
        electionTicks = config.electionTicks;
        minTicks = config.minElectionTicks;
        maxTicks = config.maxElectionTicks;
        random = config.random;
        limitTicks = minTicks;
    }

    /** Restarts the timer with a new random timeout, so that split votes are rare and do not repeat (§5.2). */
    void reset() {
        elapsedTicks = 0;
        limitTicks = minTicks + random.next(maxTicks - minTicks);
    }

    /** Restarts the timer with the same timeout, after a message from the leader or at the start of an election. */
    void restart() {
        elapsedTicks = 0;
    }

    void tick() {
        elapsedTicks++;
    }

    /** Checks whether the randomized timeout has expired, so that an election should start. */
    boolean isOver() {
        return elapsedTicks - delayTicks >= limitTicks;
    }

    /**
     * Checks whether the minimum election timeout has passed since this timer was restarted. No follower starts an
     * election earlier, so this timeout is also the length of the leader's lease (thesis §6.4.1).
     */
    boolean isLeaseOver() {
        return elapsedTicks >= electionTicks;
    }

    int remainingLeaseTicks() {
        return electionTicks - elapsedTicks;
    }

    void setDelay(long ticks) {
        delayTicks = ticks;
    }

    void setLimit(int ticks) {
        limitTicks = ticks;
    }
}
