package dev.coracle.node.internal.base;

import dev.coracle.node.NodeView;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.HardState;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Ready;
import dev.coracle.raft.RoleName;
import dev.coracle.raft.SoftState;

/**
 * This node's role, term, leader, commit index, applied index and configuration, as the event loop last saw them. Used
 * only by the node's event loop; other threads read an immutable copy through {@link #view}.
 */
public final class NodeState {
    /**
     * This node's role. The fields {@code role}, {@code leader}, {@code term} and {@code commit} are copied from the
     * Raft core's last {@link Ready}, so they may be slightly stale. They are used only to route requests. Code that
     * needs current values, such as a lease read, asks the Raft core.
     */
    private RoleName role = RoleName.FOLLOWER;

    private long leader = RawNode.NONE;
    private long term;
    private long commit;

    /** The highest commit index that a leader has reported. It may be beyond the end of this node's log. */
    private long leaderCommit;

    /** The last index that the state machine is known to have applied. */
    private long applied;

    /** The configuration in effect in the Raft core. The state machine learns of it later. */
    private ConfState configuration;

    private volatile NodeView view;

    public NodeState(HardState recovered, long applied, ConfState configuration) {
        this.term = recovered.term();
        this.commit = recovered.commit();
        this.applied = applied;
        this.configuration = configuration;
        this.view = new NodeView(role, leader, term, commit, applied, configuration);
    }

    /** Returns the state as of the last {@link #publish}. Any thread may call this. */
    public NodeView view() {
        return view;
    }

    public boolean isLeader() {
        return role == RoleName.LEADER;
    }

    /** Returns the leader's id, or {@link RawNode#NONE} if no leader is known. */
    public long leader() {
        return leader;
    }

    public boolean knowsLeader() {
        return leader != RawNode.NONE;
    }

    public long term() {
        return term;
    }

    /** Returns the current term if this node is the leader, and 0 otherwise. */
    public long leadingTerm() {
        return role == RoleName.LEADER ? term : 0;
    }

    public ConfState configuration() {
        return configuration;
    }

    /**
     * Copies the role, leader, term and commit index from a {@code Ready}. Returns true if the leader has changed, or
     * if the same leader now has a new term.
     *
     * <p>A new term is published immediately, before the {@code Ready}'s messages are sent. Forwarded reads are
     * linearizable only if the view never shows a term that this node has told others it has left.
     */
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
        if (term != oldTerm) {
            publish();
        }
        return leader != oldLeader || (leader != RawNode.NONE && term != oldTerm);
    }

    /** Records a commit index that a leader has reported. */
    public void onLeaderCommit(long index) {
        leaderCommit = Math.max(leaderCommit, index);
    }

    /** Returns the highest index known to be committed, from this node's own commit index or a leader's report. */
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

    /** Makes the current state visible to other threads through {@link #view}. */
    public void publish() {
        NodeView shown = view;
        if (shown.role() != role
                || shown.leader() != leader
                || shown.term() != term
                || shown.commit() != commit
                || shown.applied() < applied
                || !shown.configuration().equals(configuration)) {
            synchronized (this) {
                view = new NodeView(role, leader, term, commit, Math.max(applied, view.applied()), configuration);
            }
        }
    }

    /**
     * Publishes a new applied index to readers of {@link #view}, without waiting for the event loop. The apply thread
     * calls this. The published commit index must already be at least {@code index}.
     */
    public synchronized void publishApplied(long index) {
        NodeView shown = view;
        if (index > shown.applied()) {
            view = new NodeView(
                    shown.role(), shown.leader(), shown.term(), shown.commit(), index, shown.configuration());
        }
    }
}
