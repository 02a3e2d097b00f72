package dev.coracle.node.internal.leadership;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.health.NodeHealthMonitor;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;
import java.util.function.BooleanSupplier;

/**
 * Steers elections towards a leader that is healthy, running and caught up. Each node ranks only itself: an unhealthy
 * node lets the others campaign first, and a node that is not running or is behind lowers its priority. Every preference
 * expires, so none can block an election. Safety is not affected, because only the Raft core compares logs and grants
 * votes. Used only by the node's event loop.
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
    private static final long NOT_RUNNING_PENALTY = 1L << 62;

    /** The amount by which a node's priority drops while its state machine is behind. */
    private static final long BEHIND_PENALTY = 1L << 61;

    /**
     * For how many election timeouts priorities count after the first refused vote. Within that time, every preferred
     * node that can campaign does so.
     */
    private static final int PRIORITY_TIMEOUTS = 2;

    /** The term of a new group's first election. The penalty would delay it, because only one node campaigns early. */
    private static final long FIRST_ELECTION_TERM = 2;

    private final long id;
    private final RawNode core;
    private final StoredLog log;
    private final NodeHealthMonitor health;
    private final long delayTicks;
    private final long priorityTicks;
    private final BooleanSupplier applicationRunning;

    /** The ticks since this node first sent or received a refusal of a vote, or -1 if it has had a leader since. */
    private long contestedTicks = -1;

    /** The last term in which this node campaigned because a leader chose it. */
    private long transferTerm;

    /** The last term whose leader announced that it is stopping, and so settles for any successor. */
    private volatile long stoppingTerm;

    public ElectionPolicy(NodeSettings settings, RawNode core, StoredLog log, NodeHealthMonitor health) {
        this.id = settings.id;
        this.core = core;
        this.log = log;
        this.health = health;
        this.delayTicks = (long) DELAY_TIMEOUTS * settings.electionTicks;
        this.priorityTicks = (long) PRIORITY_TIMEOUTS * settings.electionTicks;
        this.applicationRunning = settings.applicationRunning;
    }

    public void tick() {
        contestedTicks = contestedTicks < 0 || core.leader() == id ? -1 : contestedTicks + 1;
        core.setElectionDelay(health.declinesLeadership() ? delayTicks : 0);
    }

    /**
     * Checks whether this node should ignore a message because it is a {@code TimeoutNow} and this node is too
     * unhealthy to lead. The leader's attempt to transfer leadership to this node then times out.
     */
    public boolean declines(Message message) {
        return message instanceof Message.TimeoutNow && health.declinesLeadership();
    }

    public void leaderHeard() {
        contestedTicks = -1;
    }

    /** Any thread may call this. */
    public void onLeaderStopping(long term) {
        stoppingTerm = term;
    }

    /** Returns whether this node's current term began with a transfer from a leader that was not stopping. */
    public boolean wasChosen() {
        return core.term() == transferTerm && transferTerm != stoppingTerm + 1;
    }

    /**
     * Adjusts the priority in a received vote request. The priority is ignored in four cases: the leader chose the
     * candidate as successor, priorities have expired, this node is unhealthy, or this node's log ends in an older term
     * than the candidate's.
     */
    public Message incoming(Message message) {
        noteRefusal(message);
        if (!(message instanceof Message.VoteRequest request)) {
            return message;
        }
        if (ignoresPriority(request) || health.declinesLeadership() || request.logTerm() > log.term(log.lastIndex())) {
            return withPriority(request, Long.MAX_VALUE);
        }
        // Raising the candidate's priority has the same effect as lowering this node's.
        long penalty = penalty();
        return withPriority(request, Math.min(request.priority(), Long.MAX_VALUE - penalty) + penalty);
    }

    /**
     * Adjusts the priority in an outgoing vote request. Where priorities do not count, the request gets the highest
     * one, because voters that run an older release would still compare them.
     */
    public Message outgoing(Message message) {
        noteRefusal(message);
        if (!(message instanceof Message.VoteRequest request)) {
            return message;
        }
        if (request.leaderTransfer()) {
            transferTerm = request.term();
        }
        long penalty = request.term() <= FIRST_ELECTION_TERM ? 0 : penalty();
        return withPriority(
                request,
                ignoresPriority(request)
                        ? Long.MAX_VALUE
                        : Math.max(request.priority(), Long.MIN_VALUE + penalty) - penalty);
    }

    private void noteRefusal(Message message) {
        if (contestedTicks < 0 && message instanceof Message.VoteResponse response && response.reject()) {
            contestedTicks = 0;
        }
    }

    private boolean ignoresPriority(Message.VoteRequest request) {
        return request.leaderTransfer() || contestedTicks > priorityTicks;
    }

    private long penalty() {
        return (applicationRunning.getAsBoolean() ? 0 : NOT_RUNNING_PENALTY)
                + (health.isBehind(core.committed()) ? BEHIND_PENALTY : 0);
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
