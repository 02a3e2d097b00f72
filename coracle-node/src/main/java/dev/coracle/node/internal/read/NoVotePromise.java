package dev.coracle.node.internal.read;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.Ticks;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;

/**
 * A follower's promise not to vote for one election timeout after it hears from its leader, except in a leadership
 * transfer. The {@link LeaderLease} depends on this promise. The Raft core keeps it while the leader is known. This
 * class also keeps it when the leader is forgotten, as after a restart. Confined to the loop.
 */
public final class NoVotePromise {
    private final RawNode core;
    private final LeaderLease lease;
    private final Ticks ticks;
    private final int electionTicks;

    /**
     * The tick of the last message from the leader. It starts at 0 after a restart, and one election timeout earlier on
     * a new node, which has promised nothing.
     */
    private long promisedAtTick;

    /**
     * The last tick at which a leader may have based a lease on this node: that of the last heartbeat without a waiver,
     * or of the node's start.
     */
    private long leasedAtTick;

    /** The last term whose leader has sent a {@link LeaseWaiver}. */
    private long waivedTerm;

    /**
     * Creates the promise of a starting node.
     *
     * @param isNew whether the log has no hard state, in which case the node cannot have confirmed a lease; see
     *     {@link #withoutLeaseConfirmation}
     */
    public NoVotePromise(NodeSettings settings, RawNode core, LeaderLease lease, Ticks ticks, boolean isNew) {
        this.core = core;
        this.lease = lease;
        this.ticks = ticks;
        this.electionTicks = settings.electionTicks;
        // A restarted node may have heard from a leader just before it went down, so it starts out bound by the
        // promise.
        this.promisedAtTick = isNew ? -settings.electionTicks : 0;
        this.leasedAtTick = promisedAtTick;
    }

    /**
     * Renews the promise not to vote if the message comes from the current leader, and returns whether it did. Call
     * this after the Raft core has handled the message. After a renewal, {@link #discardElapsedTicks} must be called in
     * the same turn of the loop.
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
            if (LeaseWaiver.isIn(heartbeat.context())) {
                waivedTerm = heartbeat.term();
            } else {
                leasedAtTick = promisedAtTick;
            }
        }
        return renews;
    }

    /**
     * Releases this node from its promise not to vote, and returns whether it did. That is allowed only if the leader
     * sends lease waivers, and no heartbeat without a waiver has arrived for an election timeout.
     */
    public boolean maybeRelease() {
        boolean free = waivedTerm == core.term() && ticks.now() - leasedAtTick >= electionTicks;
        if (free) {
            promisedAtTick = leasedAtTick;
        }
        return free;
    }

    /**
     * Discards the ticks that became due before the promise was renewed, for example during a pause of the process.
     * Counting them afterwards would end the promise before the leader's lease ends.
     */
    public void discardElapsedTicks() {
        if (lease.isEnabled()) {
            ticks.discardDueBefore(lease.now());
        }
    }

    /**
     * Removes the context from a heartbeat reply, so that the reply cannot confirm a lease. This is for a node that has
     * no durable hard state yet: after a crash, it would consider itself new and vote at once.
     */
    public Message withoutLeaseConfirmation(Message message) {
        return lease.isEnabled() && message instanceof Message.HeartbeatReply reply
                ? new Message.HeartbeatReply(reply.from(), reply.to(), reply.term(), Bytes.EMPTY, reply.commit())
                : message;
    }

    /** Tells whether a leader's lease may still depend on this node not voting. */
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
