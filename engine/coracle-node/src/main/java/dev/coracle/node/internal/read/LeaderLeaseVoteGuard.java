package dev.coracle.node.internal.read;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.RaftTickClock;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;

/**
 * A follower's promise not to vote for one election timeout after it hears from its leader, except in a leadership
 * transfer. The {@link LeaderLease} depends on this promise. The Raft core enforces it only while it knows the leader.
 * This class also enforces it when the leader is forgotten, as after a restart. Used only by the node's event loop.
 */
public final class LeaderLeaseVoteGuard {
    private final RawNode core;
    private final LeaderLease lease;
    private final RaftTickClock ticks;
    private final int electionTicks;

    /**
     * The tick at which this node last heard from its leader or was restarted. This node grants no vote until one
     * election timeout after this tick. The very first start of a new node does not count as a restart.
     */
    private long promisedAtTick;

    /**
     * The last tick at which this node received a heartbeat that the leader may have used for a read lease, that is,
     * one without a {@link LeaderLeaseOptOutFlag}. A restart counts as such a heartbeat, because one may have arrived just before
     * the node went down.
     */
    private long leasedAtTick;

    /**
     * The last term in which a heartbeat carried a {@code LeaderLeaseOptOutFlag}. With that flag, the leader declares
     * that it will not use this node's reply to extend a read lease.
     */
    private long waivedTerm;

    /**
     * Creates the instance for a starting node.
     *
     * @param isNew whether the node's log has no hard state yet. Such a node may vote immediately, because it has never
     *     helped a leader extend a lease; see {@link #withoutLeaseConfirmation}
     */
    public LeaderLeaseVoteGuard(
            NodeSettings settings, RawNode core, LeaderLease lease, RaftTickClock ticks, boolean isNew) {
        this.core = core;
        this.lease = lease;
        this.ticks = ticks;
        this.electionTicks = settings.electionTicks;
        // A restarted node may have heard from a leader just before it went down, so it must not vote during its first
        // election timeout.
        this.promisedAtTick = isNew ? -settings.electionTicks : 0;
        this.leasedAtTick = promisedAtTick;
    }

    /**
     * If the message comes from the current leader, restarts the period in which this node must not vote, and returns
     * true. Call this after the Raft core has handled the message. If the result is true, {@link #discardElapsedTicks}
     * must be called in the same iteration of the event loop.
     */
    public boolean maybeRenew(Message message) {
        boolean isLeaders = message instanceof Message.Heartbeat
                || message instanceof Message.Append
                || message instanceof Message.InstallSnapshot;
        boolean renews = isLeaders && message.term() == core.term() && message.from() == core.leader();
        if (renews) {
            promisedAtTick = ticks.now();
        }
        if (renews && message instanceof Message.Heartbeat heartbeat) {
            if (LeaderLeaseOptOutFlag.isIn(heartbeat.context())) {
                waivedTerm = heartbeat.term();
            } else {
                leasedAtTick = promisedAtTick;
            }
        }
        return renews;
    }

    /**
     * Allows this node to vote immediately if the leader cannot be holding a read lease, and returns true in that case.
     * Two conditions must both hold:
     *
     * <ul>
     *   <li>A heartbeat of the current term carried a {@link LeaderLeaseOptOutFlag}, by which the leader gives up its lease.
     *   <li>No heartbeat without that flag has arrived for one election timeout.
     * </ul>
     */
    public boolean maybeRelease() {
        boolean free = waivedTerm == core.term() && ticks.now() - leasedAtTick >= electionTicks;
        if (free) {
            promisedAtTick = leasedAtTick;
        }
        return free;
    }

    /**
     * Discards any unprocessed ticks from before the leader's latest message. Such ticks pile up while the process is
     * paused, for example. If they were counted as time since that message, this node could vote before the leader's
     * lease ends.
     */
    public void discardElapsedTicks() {
        if (lease.isEnabled()) {
            ticks.discardDueBefore(lease.now());
        }
    }

    /**
     * Returns the message with its context removed if it is a heartbeat reply. The leader cannot use a reply without a
     * context to extend its read lease.
     *
     * <p>A new node must send such replies until its first hard state is durable. If it crashed before then, it would
     * consider itself new again after the restart, and would vote immediately. That vote could elect another leader
     * while the old leader's lease is still valid.
     */
    public Message withoutLeaseConfirmation(Message message) {
        return lease.isEnabled() && message instanceof Message.HeartbeatReply reply
                ? new Message.HeartbeatReply(reply.from(), reply.to(), reply.term(), Bytes.EMPTY, reply.commit())
                : message;
    }

    /** Returns the tick at which this node last heard from its leader, or restarted. */
    public long promisedAtTick() {
        return promisedAtTick;
    }

    /**
     * Tells whether this node must still refuse to vote, because a leader may hold a lease that relies on this node not
     * voting.
     */
    public boolean isBinding() {
        return lease.isEnabled() && ticks.now() - promisedAtTick < electionTicks;
    }

    /**
     * Tells whether a message is a vote request that must be ignored to protect a leader's lease. Requests in a
     * leadership transfer are exempt.
     */
    public boolean forbidsVote(Message message) {
        return message instanceof Message.VoteRequest request && !request.leaderTransfer() && isBinding();
    }
}
