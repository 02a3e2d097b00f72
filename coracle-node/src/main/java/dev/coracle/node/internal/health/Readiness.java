package dev.coracle.node.internal.health;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.base.Ticks;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.raft.Message;

/**
 * Whether this node is ready for requests: it knows a leader, awaits no snapshot, and stores and applies in time what it
 * hears to be committed. It follows one committed index at a time until that is applied. The loop's.
 */
public final class Readiness {
    private static final long NO_TARGET = -1;
    private static final long NEVER = Long.MAX_VALUE;

    private final long electionTicks;
    private final NodeState nodeState;
    private final Ticks ticks;
    private final StoredLog log;
    private final Health health;

    /**
     * Whether the leader has had the chance to say what is committed. An append says it. A heartbeat says only what this node
     * has, but its note has arrived by the time of one in a later tick.
     */
    private boolean knowsLeaderCommit;

    private long firstHeardTick = NEVER;

    /** Whether the leader has sent an append. It sends none to a node that needs a snapshot. */
    private boolean receivesAppends;

    /** The index that is followed, since when, and where the log ended then. */
    private long target = NO_TARGET;

    private long targetTick;
    private long lastIndexAtTarget;

    /** Whether the previous target was applied in time. A node that has been without a leader must prove that again. */
    private boolean caughtUp;

    public Readiness(NodeSettings settings, NodeState nodeState, Ticks ticks, StoredLog log, Health health) {
        this.electionTicks = settings.electionTicks;
        this.nodeState = nodeState;
        this.ticks = ticks;
        this.log = log;
        this.health = health;
    }

    /** Notes a message of the current leader. */
    public void heard(Message message) {
        receivesAppends |= message instanceof Message.Append;
        firstHeardTick = Math.min(firstHeardTick, ticks.now());
        knowsLeaderCommit |= receivesAppends || ticks.now() > firstHeardTick;
    }

    /** Called at the end of each turn. */
    public void update() {
        if (!nodeState.knowsLeader()) {
            knowsLeaderCommit = false;
            firstHeardTick = NEVER;
            receivesAppends = false;
            caughtUp = false;
            target = NO_TARGET;
        } else if ((knowsLeaderCommit || nodeState.isLeader()) && nodeState.applied() >= target) {
            caughtUp = nodeState.applied() >= nodeState.leaderCommit() || (target != NO_TARGET && !isOverdue());
            target = nodeState.leaderCommit();
            targetTick = ticks.now();
            lastIndexAtTarget = log.lastIndex();
        }
    }

    private boolean isOverdue() {
        // A node that needs a snapshot gets no entries at all.
        boolean getsNothing = log.lastIndex() < target && log.lastIndex() == lastIndexAtTarget;
        return ticks.now() - targetTick > (getsNothing ? 1 : Health.HANG_TIMEOUTS) * electionTicks;
    }

    /** Why the node is not ready; empty if it is. */
    public String unreadyReason(long snapshotIndex) {
        String hanging = health.hangDescription();
        if (hanging != null) {
            return hanging;
        }
        if (!nodeState.knowsLeader()) {
            return "it knows no leader";
        }
        if (nodeState.applied() < snapshotIndex) {
            return "it is restoring the snapshot at entry " + snapshotIndex;
        }
        boolean lacksEntries = !nodeState.isLeader() && log.lastIndex() < nodeState.leaderCommit();
        if (caughtUp && !isOverdue() && (receivesAppends || !lacksEntries)) {
            return "";
        }
        if (target == NO_TARGET) {
            return "it has not yet heard from the leader what is committed";
        }
        return "it is " + (nodeState.leaderCommit() - nodeState.applied()) + " entries behind"
                + (lacksEntries ? ", and awaits them or a snapshot" : "");
    }
}
