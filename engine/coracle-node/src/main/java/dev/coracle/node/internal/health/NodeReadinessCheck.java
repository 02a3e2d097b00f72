package dev.coracle.node.internal.health;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.base.RaftTickClock;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.Message;

/**
 * Decides whether this node is ready for requests. A ready node knows a leader, waits for no snapshot, and applies
 * committed entries promptly. To measure promptness, this class notes the leader's current commit index, and times how
 * long this node takes to apply the entries up to that index. Used only by the node's event loop, except
 * for {@link #keepsUp} and {@link #hasKeptUp}.
 */
public final class NodeReadinessCheck {
    private static final long NO_TARGET = -1;
    private static final long NEVER = Long.MAX_VALUE;

    private final long electionTicks;
    private final NodeState nodeState;
    private final RaftTickClock ticks;
    private final StoredLog log;
    private final NodeHealthMonitor health;

    /**
     * Whether this node has learned the current leader's commit index. Without that index, this node cannot tell how
     * far behind it is.
     *
     * <p>The flag is set when an append arrives, because every append carries the commit index. It is also set once
     * messages from the leader have arrived in two different ticks. If no heartbeat has brought a newer commit index by
     * then, this node was already up to date.
     */
    private boolean knowsLeaderCommit;

    private long firstHeardTick = NEVER;
    private long lastHeardTick;

    /**
     * Whether the leader has sent this node an append. A leader sends no appends to a follower that needs a snapshot.
     */
    private boolean receivesAppends;

    /**
     * A recent commit index of the leader. This node counts as caught up if it applies the log up to this index within
     * the time limit. {@code targetTick} is the tick at which this target was chosen, and {@code lastIndexAtTarget} was
     * the log's last index at that time.
     */
    private long target = NO_TARGET;

    private long targetTick;
    private long lastIndexAtTarget;

    /**
     * Whether this node keeps up with the leader. That is the case if it has applied the log up to a recent commit
     * index of the leader within the time limit. Always false while no leader is known.
     */
    private boolean caughtUp;

    /**
     * Whether the state machine is still restoring the snapshot that was found at startup. A separate flag is needed
     * because the applied index is set to the snapshot's index before the restore finishes.
     */
    private boolean restoring;

    private volatile boolean keepsUp;
    private volatile boolean hasKeptUp;

    public NodeReadinessCheck(
            NodeSettings settings, NodeState nodeState, RaftTickClock ticks, StoredLog log, NodeHealthMonitor health) {
        this.electionTicks = settings.electionTicks;
        this.nodeState = nodeState;
        this.ticks = ticks;
        this.log = log;
        this.health = health;
        restoring = log.snapshotMetadata().index() > 0;
    }

    /** Records that the state machine has restored a snapshot. */
    public void onRestored() {
        restoring = false;
    }

    /** Records a message from the current leader. */
    public void heard(Message message) {
        receivesAppends |= message instanceof Message.Append;
        firstHeardTick = Math.min(firstHeardTick, ticks.now());
        lastHeardTick = ticks.now();
        knowsLeaderCommit |= receivesAppends || ticks.now() > firstHeardTick;
    }

    /**
     * Updates whether this node keeps up with the leader. Called at the end of each iteration of the event loop.
     * {@link #target} holds an earlier commit index of the leader. Once this node has applied the entries up to that
     * index, the leader's current commit index becomes the new target.
     */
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
        if (keepsUp != (isPrompt() && !isLeaderSilent())) {
            keepsUp = !keepsUp;
            hasKeptUp = true;
        }
    }

    /** Tells whether the node had a responsive leader at the last {@link #update}, and applied its commits promptly. */
    public boolean keepsUp() {
        return keepsUp;
    }

    /** Tells whether {@link #keepsUp} has ever been true. */
    public boolean hasKeptUp() {
        return hasKeptUp;
    }

    private boolean isPrompt() {
        return caughtUp && !isOverdue() && (receivesAppends || !lacksEntries());
    }

    private boolean lacksEntries() {
        return !nodeState.isLeader() && log.lastIndex() < nodeState.leaderCommit();
    }

    private boolean isLeaderSilent() {
        return !nodeState.isLeader() && ticks.now() - lastHeardTick > NodeHealthMonitor.HANG_TIMEOUTS * electionTicks;
    }

    /** Tells whether the node had caught up at the last {@link #update}. */
    public boolean hasCaughtUp() {
        return caughtUp;
    }

    private boolean isOverdue() {
        // This node probably needs a snapshot if it lacks committed entries, and its log has not grown since it noted
        // the leader's commit index (target). In that case, count it as lagging after only one election timeout.
        boolean getsNothing = log.lastIndex() < target && log.lastIndex() == lastIndexAtTarget;
        return ticks.now() - targetTick > (getsNothing ? 1 : NodeHealthMonitor.HANG_TIMEOUTS) * electionTicks;
    }

    /** Returns why the node is not ready, or an empty string if it is ready. */
    public String unreadyReason(long snapshotIndex) {
        String hanging = health.hangDescription();
        if (hanging != null) {
            return hanging;
        }
        if (!nodeState.knowsLeader()) {
            return Reason.NO_LEADER.words();
        }
        if (isLeaderSilent()) {
            // Report a long-silent leader as missing. A voter forgets such a leader when it starts an election, but a
            // learner never starts one.
            return Reason.NO_LEADER.words() + ": the last one has not responded for three election timeouts";
        }
        if (restoring || nodeState.applied() < snapshotIndex) {
            return "it is restoring the snapshot at entry " + snapshotIndex;
        }
        if (isPrompt()) {
            return "";
        }
        if (target == NO_TARGET) {
            return "it has not yet received the leader's commit index";
        }
        long lag = nodeState.leaderCommit() - nodeState.applied();
        return (lag > 0 ? "it is " + lag + (lag == 1 ? " entry" : " entries") + " behind" : "it is catching up")
                + (lacksEntries() ? ", and awaits them or a snapshot" : "");
    }
}
