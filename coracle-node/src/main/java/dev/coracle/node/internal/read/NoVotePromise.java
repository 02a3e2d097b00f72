package dev.coracle.node.internal.read;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.Ticks;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;

/**
 * What a follower promises the leader that it hears from, and what that leader's {@link LeaderLease} rests on: it votes for
 * nobody else for an election timeout by its own ticks, unless the leader sent the candidate. The core sees to it where
 * the leader is known; a node that has just started may have forgotten whom it has heard from. The loop's.
 */
public final class NoVotePromise {
    private final RawNode core;
    private final LeaderLease lease;
    private final Ticks ticks;
    private final int electionTicks;

    /** When a leader's message was last taken; before the start if the node is new and has promised nobody anything. */
    private long promisedAtTick;

    /** The last tick at which a lease may have counted on this node: a heartbeat without a waiver, or the start. */
    private long leasedAtTick;

    /** The last term whose leader has sent a {@link LeaseWaiver}. */
    private long waivedTerm;

    /** @param isNew whether the log has no hard state: then the node has confirmed no lease, see {@link #withoutLeaseConfirmation} */
    public NoVotePromise(NodeSettings settings, RawNode core, LeaderLease lease, Ticks ticks, boolean isNew) {
        this.core = core;
        this.lease = lease;
        this.ticks = ticks;
        this.electionTicks = settings.electionTicks;
        // A node that was there before may have heard from a leader just before it went down.
        this.promisedAtTick = isNew ? -settings.electionTicks : 0;
        this.leasedAtTick = promisedAtTick;
    }

    /**
     * Promises anew, for what comes right behind, if a message that the core has taken began the election timeout anew; tells
     * whether it did. {@link #discardElapsedTicks} must follow in the same turn.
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

    /** Ends the promise until the leader is heard again, unless a lease may rest on it or the leader sends no waivers. */
    public boolean maybeRelease() {
        boolean free = waivedTerm == core.term() && ticks.now() - leasedAtTick >= electionTicks;
        if (free) {
            promisedAtTick = leasedAtTick;
        }
        return free;
    }

    /**
     * Ends a turn in which the promise was renewed. What passed of a tick before, while the process stood still perhaps, must
     * not be counted as passed since: it would end the leader's lease early.
     */
    public void discardElapsedTicks() {
        if (lease.isEnabled()) {
            ticks.discardDueBefore(lease.now());
        }
    }

    /**
     * A message of a node that has no durable hard state yet. After a crash that node would count as new and vote at once, so its
     * answer to a heartbeat must not confirm a round on which a lease rests.
     */
    public Message withoutLeaseConfirmation(Message message) {
        return lease.isEnabled() && message instanceof Message.HeartbeatReply reply
                ? new Message.HeartbeatReply(reply.from(), reply.to(), reply.term(), Bytes.EMPTY, reply.commit())
                : message;
    }

    /** Whether a leader may count on this node's keeping its vote to itself, for all that it knows. */
    public boolean isBinding() {
        return lease.isEnabled() && ticks.now() - promisedAtTick < electionTicks;
    }

    /** Whether a message asks for a vote that is promised to be kept: not for a candidate that the leader sent. */
    public boolean forbidsVote(Message message) {
        return message instanceof Message.VoteRequest request && !request.leaderTransfer() && isBinding();
    }
}
