package dev.coracle.node.internal.base;

import dev.coracle.node.NodeView;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.HardState;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Ready;
import dev.coracle.raft.RoleName;
import dev.coracle.raft.SoftState;

/**
 * Where this node stands: who it is in which term, how far it has committed and applied, and in which configuration. The
 * loop's; others see it as of the last {@link #publish}.
 */
public final class NodeState {
    /**
     * What the core last said of itself: all of one {@link Ready}. It may have gone on since. What would be wrong then,
     * such as an answer from a lease, is decided by asking the core itself; what is here says how to treat requests.
     */
    private RoleName role = RoleName.FOLLOWER;

    private long leader = RawNode.NONE;
    private long term;
    private long commit;

    /** The highest index that a leader has said to be committed, which may be beyond the end of the log here. */
    private long leaderCommit;

    /** What the applier last said. */
    private long applied;

    /** The configuration in force, which the applier notes later. */
    private ConfState configuration;

    private volatile NodeView view;

    public NodeState(HardState recovered, long applied, ConfState configuration) {
        this.term = recovered.term();
        this.commit = recovered.commit();
        this.applied = applied;
        this.configuration = configuration;
        this.view = new NodeView(role, leader, term, commit, applied, configuration);
    }

    /** As of the last {@link #publish}. Any thread may call. */
    public NodeView view() {
        return view;
    }

    public boolean isLeader() {
        return role == RoleName.LEADER;
    }

    /** Who leads, or {@link RawNode#NONE}. */
    public long leader() {
        return leader;
    }

    public boolean knowsLeader() {
        return leader != RawNode.NONE;
    }

    public long term() {
        return term;
    }

    /** The term in which this node leads, or 0. */
    public long leadingTerm() {
        return role == RoleName.LEADER ? term : 0;
    }

    public ConfState configuration() {
        return configuration;
    }

    /** Takes what the core says of itself; tells whether the leader is another one, or leads in another term. */
    public boolean update(Ready ready) {
        long oldLeader = leader;
        long oldTerm = term;
        SoftState soft = ready.softState();
        if (soft != null) {
            role = soft.role();
            leader = soft.leader();
        }
        HardState hard = ready.hardState();
        if (!hard.isEmpty()) {
            term = hard.term();
            commit = hard.commit();
        }
        return leader != oldLeader || (leader != RawNode.NONE && term != oldTerm);
    }

    /** Notes what a leader said of its commit index. */
    public void onLeaderCommit(long index) {
        leaderCommit = Math.max(leaderCommit, index);
    }

    /** The highest index that this node knows to be committed, here or on a leader. */
    public long leaderCommit() {
        return Math.max(leaderCommit, commit);
    }

    public long applied() {
        return applied;
    }

    public void appliedTo(long index) {
        applied = index;
    }

    public void setConfiguration(ConfState newConfiguration) {
        configuration = newConfiguration;
    }

    /** Shows the others where the node stands now. */
    public void publish() {
        NodeView shown = view;
        if (shown.role() != role
                || shown.leader() != leader
                || shown.term() != term
                || shown.commit() != commit
                || shown.applied() != applied
                || !shown.configuration().equals(configuration)) {
            view = new NodeView(role, leader, term, commit, applied, configuration);
        }
    }
}
