package dev.coracle.node.internal.health;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.base.Ticks;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.raft.Message;

/**
 * Decides whether this node is ready for requests. A ready node knows a leader, waits for no snapshot, and applies
 * committed entries promptly. To measure that, this class picks the current commit index as a target, and times how
 * long the node takes to apply it. Confined to the loop.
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
     * Whether the leader's commit index has had time to arrive. An append carries that index. A heartbeat does not, but
     * its note does, and the note has arrived by the time of a heartbeat in a later tick.
     */
    private boolean knowsLeaderCommit;

    private long firstHeardTick = NEVER;

    /**
     * Whether the leader has sent this node an append. A leader sends no appends to a follower that needs a snapshot.
     */
    private boolean receivesAppends;

    /**
     * The committed index that the node must apply next to count as keeping up. The next two fields hold the tick and
     * the log's last index at the time when this target was chosen.
     */
    private long target = NO_TARGET;

    private long targetTick;
    private long lastIndexAtTarget;

    /** Whether the node applied the previous target index in time. It is reset whenever no leader is known. */
    private boolean caughtUp;

    public Readiness(NodeSettings settings, NodeState nodeState, Ticks ticks, StoredLog log, Health health) {
        this.electionTicks = settings.electionTicks;
        this.nodeState = nodeState;
        this.ticks = ticks;
        this.log = log;
        this.health = health;
    }

    /** Records a message from the current leader. */
    public void heard(Message message) {
        receivesAppends |= message instanceof Message.Append;
        firstHeardTick = Math.min(firstHeardTick, ticks.now());
        knowsLeaderCommit |= receivesAppends || ticks.now() > firstHeardTick;
    }

    /** Chooses a new target index once the current one is applied. Called at the end of each turn of the loop. */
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
        // A node that receives no entries at all probably needs a snapshot, so it counts as overdue sooner.
        boolean getsNothing = log.lastIndex() < target && log.lastIndex() == lastIndexAtTarget;
        return ticks.now() - targetTick > (getsNothing ? 1 : Health.HANG_TIMEOUTS) * electionTicks;
    }

    /** Returns why the node is not ready, or an empty string if it is ready. */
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
