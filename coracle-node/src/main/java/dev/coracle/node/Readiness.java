package dev.coracle.node;

import dev.coracle.raft.Message;

/**
 * Whether this node is ready for requests: it knows a leader, awaits no snapshot, and stores and applies in time what it
 * hears to be committed. It follows one committed index at a time until that is applied. The loop's.
 */
final class Readiness {
    private static final long NO_TARGET = -1;
    private static final long NEVER = Long.MAX_VALUE;

    private final long electionTicks;
    private final Standing standing;
    private final Ticks ticks;
    private final StoredLog log;
    private final Health health;

    /**
     * Whether the leader has had the chance to say what is committed. An append says it. A heartbeat says only what this node
     * has, but its note has arrived by the time of one in a later tick.
     */
    private boolean informed;

    private long firstHeardTick = NEVER;

    /** Whether the leader has sent an append. It sends none to a node that needs a snapshot. */
    private boolean getsAppends;

    /** The index that is followed, since when, and where the log ended then. */
    private long target = NO_TARGET;

    private long targetTick;
    private long lastIndexThen;

    /** Whether the previous target was applied in time. A node that has been without a leader must prove that again. */
    private boolean caughtUp;

    Readiness(NodeConfig config, Standing standing, Ticks ticks, StoredLog log, Health health) {
        this.electionTicks = config.electionTicks;
        this.standing = standing;
        this.ticks = ticks;
        this.log = log;
        this.health = health;
    }

    /** Notes a message of the current leader. */
    void heard(Message message) {
        getsAppends |= message instanceof Message.Append;
        firstHeardTick = Math.min(firstHeardTick, ticks.now());
        informed |= getsAppends || ticks.now() > firstHeardTick;
    }

    /** Called at the end of each turn. */
    void update() {
        if (!standing.knowsLeader()) {
            informed = false;
            firstHeardTick = NEVER;
            getsAppends = false;
            caughtUp = false;
            target = NO_TARGET;
        } else if ((informed || standing.leads()) && standing.applied() >= target) {
            caughtUp = standing.applied() >= standing.leaderCommit() || (target != NO_TARGET && !isOverdue());
            target = standing.leaderCommit();
            targetTick = ticks.now();
            lastIndexThen = log.lastIndex();
        }
    }

    private boolean isOverdue() {
        // A node that needs a snapshot gets no entries at all.
        boolean getsNothing = log.lastIndex() < target && log.lastIndex() == lastIndexThen;
        return ticks.now() - targetTick > (getsNothing ? 1 : Health.HANG_TIMEOUTS) * electionTicks;
    }

    /** Why the node is not ready; empty if it is. */
    String obstacle(long snapshotIndex) {
        String hanging = health.whatHangs();
        if (hanging != null) {
            return hanging;
        }
        if (!standing.knowsLeader()) {
            return "it knows no leader";
        }
        if (standing.applied() < snapshotIndex) {
            return "it is restoring the snapshot at entry " + snapshotIndex;
        }
        boolean lacksEntries = !standing.leads() && log.lastIndex() < standing.leaderCommit();
        if (caughtUp && !isOverdue() && (getsAppends || !lacksEntries)) {
            return "";
        }
        if (target == NO_TARGET) {
            return "it has not yet heard from the leader what is committed";
        }
        return "it is " + (standing.leaderCommit() - standing.applied()) + " entries behind"
                + (lacksEntries ? ", and awaits them or a snapshot" : "");
    }
}
