package dev.coracle.node.internal.leadership;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.health.Health;
import dev.coracle.node.internal.read.NoVotePromise;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;
import java.util.List;
import java.util.stream.Stream;

/**
 * Starts an election early when the leader's process seems to be gone, because its connection closed and a new one was
 * refused. Used only by the node's event loop.
 *
 * <p>A refused connection is only a hint, since a proxy or a firewall can cause one while the leader lives. So a
 * follower acts only if no leader lease depends on it ({@link NoVotePromise#maybeRelease}). The pre-vote keeps a
 * minority from deposing a leader that the others still hear.
 *
 * <p>The failover runs in time slots, each a small fraction of an election timeout. After one slot without a message
 * from the leader, a follower forgets the leader, and so starts to grant pre-votes. Each voter then campaigns in its
 * own slot, in the order of ids, which
 * each group of a host rotates differently. There are several such rounds, since the voter with the newest log may have campaigned
 * before the others had forgotten the leader.
 *
 * <p>If messages take longer than a slot, campaigns overlap. So a voter that grants a pre-vote to a candidate that comes
 * before it gives up its own campaign. If no leader results, the normal election timeout applies.
 */
public final class FastFailover {
    private static final int SLOTS_PER_ELECTION_TIMEOUT = 50;

    /**
     * How long a dead leader's last messages may take to arrive, in time slots after the refused connection. Until
     * then, a message from the leader does not prove that the leader is alive. A slot is a small fraction of an
     * election timeout.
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
    private final NoVotePromise promise;
    private final Health health;

    private State state = State.IDLE;

    // The following fields are valid only while the state is not IDLE.
    private long term;
    private long refusedNanos;
    private long dueNanos;
    private int campaigns;

    /**
     * The node ID that comes first in this group's rotated campaign order. IDs are compared by their distance after
     * this ID.
     */
    private long firstId;

    /**
     * Whether this node has given up its campaign in favour of a candidate with a lower id. The flag is set when that
     * candidate's pre-vote request arrives, not when this node grants it, since a disk write may delay the reply. It is
     * cleared if this node rejects the candidate.
     */
    private boolean yielded;

    /** The time between two campaigns of this node. */
    private long roundNanos;

    public FastFailover(
            NodeSettings settings, RawNode core, NodeState nodeState, NoVotePromise promise, Health health) {
        this.id = settings.id;
        this.enabled = settings.fastFailover && settings.preVote && settings.checkQuorum;
        this.slotNanos = Math.max(1, settings.tickNanos * settings.electionTicks / SLOTS_PER_ELECTION_TIMEOUT);
        this.rotation = settings.failoverRotation;
        this.core = core;
        this.nodeState = nodeState;
        this.promise = promise;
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
     * Cancels the early election, because a message from the leader shows that the leader is alive. If the message
     * arrives shortly after the refused connection, the election is only postponed: the leader may have sent the
     * message just before it died.
     */
    public void leaderHeard(long nowNanos) {
        if (state == State.AWAITING_SILENCE && nowNanos - refusedNanos < MAX_LATE_SLOTS * slotNanos) {
            dueNanos = nowNanos + slotNanos;
        } else {
            state = State.IDLE;
        }
    }

    /**
     * Gives up this node's campaign when a candidate with a lower id asks for a pre-vote. Called for each message
     * passed to the Raft core.
     */
    public void received(Message message) {
        if (state == State.CAMPAIGNING && message instanceof Message.PreVote && isLower(message.from())) {
            yielded = true;
        }
    }

    /**
     * Resumes this node's campaign if the outgoing message denies a pre-vote to a candidate with a lower id. This node
     * gave up its campaign when that candidate's request arrived; see {@link #received}. Called for each outgoing
     * message.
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
     * Tells whether to drop a received message because it grants a pre-vote for a campaign that this node has given up.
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
        if (!promise.maybeRelease()) {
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
