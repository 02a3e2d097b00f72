package dev.coracle.node.internal.leadership;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.health.NodeHealthMonitor;
import dev.coracle.node.internal.read.LeaderLeaseVoteGuard;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;
import java.util.List;
import java.util.stream.Stream;

/**
 * Starts an election early when the leader's process seems to have crashed. The sign of a crash is that the connection
 * to the leader closed and a new one was refused. Used only by the node's event loop.
 *
 * <p>A refused connection is only a hint, because a proxy or firewall can cause one while the leader is alive. A
 * follower therefore acts only if the leader cannot be holding a read lease ({@link LeaderLeaseVoteGuard#maybeRelease}). The
 * pre-vote prevents a minority from deposing a leader that the other members can still reach.
 *
 * <p>To avoid split votes, the voters campaign one after another, each in its own short time slot. During the first
 * slot, all followers wait for a message from the leader. If none arrives, they forget the leader and start granting
 * pre-votes. The voters then campaign in the order of their IDs, and {@code failoverRotation} selects which voter goes
 * first. The sequence is repeated a few times, because the only voter that can win may have campaigned before the
 * others were ready to vote.
 *
 * <p>Campaigns can overlap if messages are slow. A voter therefore abandons its campaign if it grants a pre-vote to a
 * candidate that is earlier in the order. If no leader is elected, the normal election timeout applies.
 */
public final class FastFailover {
    private static final int SLOTS_PER_ELECTION_TIMEOUT = 50;

    /**
     * The grace period after the leader's port has refused a connection, in fiftieths of an election timeout. A message
     * that arrives within this period may have been sent before a crash, so it does not prove that the leader is alive.
     */
    private static final int MAX_LATE_SLOTS = 10;

    private static final int MAX_CAMPAIGNS = 3;

    private enum State {
        IDLE,
        AWAITING_SILENCE,
        CAMPAIGNING
    }

    private final long id;
    private final boolean enabled;
    private final int rotation;
    private final long slotNanos;
    private final RawNode core;
    private final NodeState nodeState;
    private final LeaderLeaseVoteGuard voteGuard;
    private final NodeHealthMonitor health;

    private State state = State.IDLE;

    // The following fields are valid only during a failover, when the state is not IDLE.
    private long term;
    private long refusedNanos;
    private long dueNanos;
    private int campaigns;

    /**
     * The member ID that determines which voter campaigns first in a fast failover. The voters campaign in ascending
     * order of ID, starting at this value and wrapping around.
     */
    private long firstId;

    /**
     * Whether this node has abandoned its campaign in favor of a candidate whose turn to campaign comes earlier. Set
     * when that candidate's pre-vote request arrives, rather than when this node responds, because a disk write may
     * delay the response. Cleared if this node rejects the request.
     */
    private boolean yielded;

    /** How long this node waits before it campaigns again during a fast failover. */
    private long roundNanos;

    public FastFailover(
            NodeSettings settings,
            RawNode core,
            NodeState nodeState,
            LeaderLeaseVoteGuard voteGuard,
            NodeHealthMonitor health) {
        this.id = settings.id;
        this.enabled = settings.fastFailover && settings.preVote && settings.checkQuorum;
        this.slotNanos = Math.max(1, settings.tickNanos * settings.electionTicks / SLOTS_PER_ELECTION_TIMEOUT);
        this.rotation = settings.failoverRotation;
        this.core = core;
        this.nodeState = nodeState;
        this.voteGuard = voteGuard;
        this.health = health;
    }

    public void connectionRefused(long peer, long nowNanos) {
        if (enabled && peer == core.leader() && peer != id) {
            state = State.AWAITING_SILENCE;
            term = core.term();
            campaigns = 0;
            yielded = false;
            refusedNanos = nowNanos;
            dueNanos = nowNanos + slotNanos;
        }
    }

    /**
     * Handles a message from the leader, which normally shows that the leader is alive and so cancels the early
     * election. If the message arrives shortly after the leader's port refused a connection, the election is only
     * postponed. The leader may have sent such a message just before it crashed.
     */
    public void leaderHeard(long nowNanos) {
        if (state == State.AWAITING_SILENCE && nowNanos - refusedNanos < MAX_LATE_SLOTS * slotNanos) {
            dueNanos = nowNanos + slotNanos;
        } else {
            state = State.IDLE;
        }
    }

    /**
     * Abandons this node's campaign if the message is a pre-vote request from a candidate whose turn to campaign comes
     * before this node's. Called for each received message.
     */
    public void received(Message message) {
        if (state == State.CAMPAIGNING && message instanceof Message.PreVote && isLower(message.from())) {
            yielded = true;
        }
    }

    /**
     * Resumes this node's campaign if it had given way to another candidate in {@link #received}, but now denies that
     * candidate a pre-vote. Called for each outgoing message.
     */
    public void sent(Message message) {
        if (yielded && message instanceof Message.PreVoteReply reply && reply.reject() && isLower(reply.to())) {
            yielded = false;
        }
    }

    private boolean isLower(long other) {
        return Long.compareUnsigned(other - firstId, id - firstId) < 0;
    }

    /**
     * Returns true if a received message must be dropped. This applies to pre-votes that are granted after this node
     * has abandoned its campaign.
     */
    public boolean ignores(Message message) {
        return state == State.CAMPAIGNING
                && yielded
                && message instanceof Message.PreVoteReply reply
                && !reply.reject();
    }

    /**
     * Takes the next step of the failover if it is due: first this node forgets its leader, and later it campaigns.
     * Called in each iteration of the event loop, after received messages are handled.
     */
    public void advance(long nowNanos) {
        if (restNanos(nowNanos) > 0) {
            return;
        }
        if (core.term() != term || campaigns == MAX_CAMPAIGNS) {
            state = State.IDLE;
        } else if (state == State.AWAITING_SILENCE) {
            forgetLeader(nowNanos);
        } else {
            campaign(nowNanos);
        }
    }

    private void forgetLeader(long nowNanos) {
        state = State.IDLE;
        long leader = core.leader();
        if (!voteGuard.maybeRelease()) {
            return;
        }
        core.forgetLeader();
        ConfState configuration = nodeState.configuration();
        List<Long> candidates = Stream.concat(configuration.voters().stream(), configuration.votersOutgoing().stream())
                .filter(voter -> voter != leader)
                .distinct()
                .sorted(Long::compareUnsigned)
                .toList();
        if (candidates.contains(id)) {
            state = State.CAMPAIGNING;
            int first = Math.floorMod(rotation, candidates.size());
            firstId = first == 0 ? 0 : candidates.get(first);
            dueNanos = nowNanos + (1L + Math.floorMod(candidates.indexOf(id) - first, candidates.size())) * slotNanos;
            roundNanos = (1 + candidates.size()) * slotNanos;
        }
    }

    private void campaign(long nowNanos) {
        if (!yielded && !health.declinesLeadership()) {
            core.campaign();
        }
        dueNanos = nowNanos + roundNanos;
        campaigns++;
    }

    /**
     * Returns the time until the next step of the failover, or {@link Long#MAX_VALUE} if no failover is in progress.
     */
    public long restNanos(long nowNanos) {
        return state == State.IDLE ? Long.MAX_VALUE : Math.max(0, dueNanos - nowNanos);
    }
}
