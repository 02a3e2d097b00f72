package dev.coracle.node.internal.leadership;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.health.NodeHealthMonitor;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;
import java.util.function.BooleanSupplier;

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

    /**
     * The amount by which a node's priority drops while its application is not running. Unlike a delay, this does not
     * slow down an election in which all nodes are starting.
     */
    private static final long PRIORITY_PENALTY = 1L << 62;

    /** The number of election timeouts without a leader after which the penalty ends, so that it cannot block elections. */
    private static final int PENALTY_TIMEOUTS = 2;

    /** The term of a new group's first election. The penalty would delay it, because only one node campaigns early. */
    private static final long FIRST_ELECTION_TERM = 2;

    private final RawNode core;
    private final StoredLog log;
    private final NodeHealthMonitor health;
    private final long delayTicks;
    private final long penaltyTicks;
    private final BooleanSupplier applicationRunning;
    private long leaderlessTicks;

    public ElectionPolicy(NodeSettings settings, RawNode core, StoredLog log, NodeHealthMonitor health) {
        this.core = core;
        this.log = log;
        this.health = health;
        this.delayTicks = (long) DELAY_TIMEOUTS * settings.electionTicks;
        this.penaltyTicks = (long) PENALTY_TIMEOUTS * settings.electionTicks;
        this.applicationRunning = settings.applicationRunning;
    }

    public void tick() {
        leaderlessTicks = core.leader() == RawNode.NONE ? leaderlessTicks + 1 : 0;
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
        if (!(message instanceof Message.VoteRequest request)) {
            return message;
        }
        if (request.leaderTransfer() || health.declinesLeadership() || request.logTerm() > log.term(log.lastIndex())) {
            return withPriority(request, Long.MAX_VALUE);
        }
        // Raising the candidate's priority has the same effect as lowering this node's.
        return applicationRunning.getAsBoolean()
                ? message
                : withPriority(
                        request, Math.min(request.priority(), Long.MAX_VALUE - PRIORITY_PENALTY) + PRIORITY_PENALTY);
    }

    /**
     * Gives an outgoing vote request the highest election priority if it is part of a leadership transfer. Voters that
     * run an older release would otherwise reject a successor whose priority is lower than theirs. Lowers the priority
     * of other vote requests while the application is not running.
     */
    public Message outgoing(Message message) {
        if (!(message instanceof Message.VoteRequest request)) {
            return message;
        }
        if (request instanceof Message.Vote && request.leaderTransfer()) {
            return withPriority(request, Long.MAX_VALUE);
        }
        return applicationRunning.getAsBoolean()
                        || leaderlessTicks > penaltyTicks
                        || request.term() <= FIRST_ELECTION_TERM
                ? message
                : withPriority(
                        request, Math.max(request.priority(), Long.MIN_VALUE + PRIORITY_PENALTY) - PRIORITY_PENALTY);
    }

    private static Message withPriority(Message.VoteRequest request, long priority) {
        return Message.VoteRequest.of(
                request instanceof Message.PreVote,
                request.from(),
                request.to(),
                request.term(),
                new EntryId(request.logTerm(), request.index()),
                request.leaderTransfer(),
                new EntryId(request.commitTerm(), request.commit()),
                priority);
    }
}
