package dev.coracle.node.internal.leadership;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.health.NodeHealthMonitor;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;

/**
 * Steers elections towards a leader that can serve requests. An unhealthy node lets other nodes campaign first. The
 * nodes' configured election priorities are ignored where they could block an election. Safety is not affected, because
 * only the Raft core compares logs and grants votes. Used only by the node's event loop.
 */
public final class ElectionPolicy {
    /**
     * The number of election timeouts by which an unhealthy node delays starting an election, so that healthy nodes can
     * win first. The delay is finite because the unhealthy node may be the only one with an up-to-date log.
     */
    private static final int DELAY_TIMEOUTS = 3;

    private final RawNode core;
    private final StoredLog log;
    private final NodeHealthMonitor health;
    private final long delayTicks;

    public ElectionPolicy(NodeSettings settings, RawNode core, StoredLog log, NodeHealthMonitor health) {
        this.core = core;
        this.log = log;
        this.health = health;
        this.delayTicks = (long) DELAY_TIMEOUTS * settings.electionTicks;
    }

    public void tick() {
        core.setElectionDelay(health.declinesLeadership() ? delayTicks : 0);
    }

    /**
     * Checks whether this node should ignore a message because it is a {@code TimeoutNow} and this node is too
     * unhealthy to lead. The leader's attempt to transfer leadership to this node then times out.
     */
    public boolean declines(Message message) {
        return message instanceof Message.TimeoutNow && health.declinesLeadership();
    }

    /**
     * Adjusts a received vote request, so that this node does not reject the candidate merely for its lower election
     * priority. The candidate's priority is raised to the maximum in three cases: the leader chose it as successor,
     * this node is unhealthy, or this node's log ends in an older term than the candidate's.
     */
    public Message incoming(Message message) {
        return message instanceof Message.VoteRequest request
                        && (request.leaderTransfer()
                                || health.declinesLeadership()
                                || request.logTerm() > log.term(log.lastIndex()))
                ? withHighestPriority(request)
                : message;
    }

    /**
     * Gives an outgoing vote request the highest election priority if it is part of a leadership transfer. Voters that
     * run an older release would otherwise reject a successor whose priority is lower than theirs.
     */
    public static Message outgoing(Message message) {
        return message instanceof Message.Vote request && request.leaderTransfer()
                ? withHighestPriority(request)
                : message;
    }

    private static Message withHighestPriority(Message.VoteRequest request) {
        return Message.VoteRequest.of(
                request instanceof Message.PreVote,
                request.from(),
                request.to(),
                request.term(),
                new EntryId(request.logTerm(), request.index()),
                request.leaderTransfer(),
                new EntryId(request.commitTerm(), request.commit()),
                Long.MAX_VALUE);
    }
}
