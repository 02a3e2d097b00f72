package dev.coracle.node.internal.leadership;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.health.Health;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;

/**
 * This node's part in choosing a leader that can serve: it lets others go first while its {@link Health} is poor, and keeps
 * priorities from blocking an election. Logs and votes are judged by the core alone, so safety is not affected. The loop's.
 */
public final class ElectionPolicy {
    /** Election timeouts by which an unhealthy node campaigns later. It must campaign, since its log may be the newest. */
    private static final int DELAY_TIMEOUTS = 3;

    private final RawNode core;
    private final StoredLog log;
    private final Health health;
    private final long delayTicks;

    public ElectionPolicy(NodeSettings settings, RawNode core, StoredLog log, Health health) {
        this.core = core;
        this.log = log;
        this.health = health;
        this.delayTicks = (long) DELAY_TIMEOUTS * settings.electionTicks;
    }

    public void tick() {
        core.setElectionDelay(health.declinesLeadership() ? delayTicks : 0);
    }

    /** Tells whether a message offers leadership that this node does not take. The leader's transfer then times out. */
    public boolean declines(Message message) {
        return message instanceof Message.TimeoutNow && health.declinesLeadership();
    }

    /**
     * A received message as the core is to see it. This node's priority does not count against a candidate that the leader
     * has chosen, or where this node would not lead instead: it is unhealthy, or its log ends in an older term.
     */
    public Message incoming(Message message) {
        return message instanceof Message.VoteRequest request
                        && (request.leaderTransfer()
                                || health.declinesLeadership()
                                || request.logTerm() > log.term(log.lastIndex()))
                ? withHighestPriority(request)
                : message;
    }

    /** A message as it is sent. Voters of older versions compare priorities in a transfer, too. */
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
