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
 * Begins an election early when the leader's process seems to be gone: its connection has closed, and a new one was refused.
 * Loop thread only.
 *
 * <p>That is only a hint, since a proxy or a firewall does the same to a living leader. Safety rests on {@link
 * FollowerPromise#maybeRelease}, and the pre-vote keeps a minority from deposing a leader that the others still hear.
 *
 * <p>Time is divided into slots. After a slot without messages from the leader, the follower forgets it, and so grants
 * pre-votes. Then each voter campaigns in a slot of its own, in the order of their ids. They repeat that, since the voter with
 * the newest log may have been too early for the others. Where messages take longer than a slot, campaigns overlap; a voter
 * that grants a pre-vote to a lower id therefore gives its own campaign up. If all this fails, the election timeout follows.
 */
public final class FastFailover {
    private static final int SLOTS_PER_ELECTION_TIMEOUT = 50;

    /** Messages of a dead leader may still be queued. A leader that is heard for more slots than this is alive. */
    private static final int MAX_LATE_SLOTS = 10;

    private static final int MAX_CAMPAIGNS = 3;

    private enum State {
        IDLE,
        AWAITING_SILENCE,
        CAMPAIGNING
    }

    private final long id;
    private final boolean enabled;
    private final long slotNanos;
    private final RawNode core;
    private final NodeState nodeState;
    private final NoVotePromise promise;
    private final Health health;

    private State state = State.IDLE;

    // Valid unless the state is IDLE.
    private long term;
    private long refusedNanos;
    private long dueNanos;
    private int campaigns;

    /** Whether a lower id has asked for a pre-vote and was not refused. Set on arrival, since the reply waits for the disk. */
    private boolean yielded;

    /** The time between two campaigns of this node. */
    private long roundNanos;

    public FastFailover(
            NodeSettings settings, RawNode core, NodeState nodeState, NoVotePromise promise, Health health) {
        this.id = settings.id;
        this.enabled = settings.fastFailover && settings.preVote && settings.checkQuorum;
        this.slotNanos = Math.max(1, settings.tickNanos * settings.electionTicks / SLOTS_PER_ELECTION_TIMEOUT);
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

    /** Called in each turn that has renewed the promise. */
    public void leaderHeard(long nowNanos) {
        if (state == State.AWAITING_SILENCE && nowNanos - refusedNanos < MAX_LATE_SLOTS * slotNanos) {
            dueNanos = nowNanos + slotNanos;
        } else {
            state = State.IDLE;
        }
    }

    /** Called for each message that the core has taken. */
    public void received(Message message) {
        if (state == State.CAMPAIGNING && message instanceof Message.PreVote && isLower(message.from())) {
            yielded = true;
        }
    }

    /** Called for each message that leaves. */
    public void sent(Message message) {
        if (yielded && message instanceof Message.PreVoteReply reply && reply.reject() && isLower(reply.to())) {
            yielded = false;
        }
    }

    private boolean isLower(long other) {
        return Long.compareUnsigned(other, id) < 0;
    }

    /** Tells whether a received message would let a campaign go on that this node has given up. */
    public boolean ignores(Message message) {
        return state == State.CAMPAIGNING
                && yielded
                && message instanceof Message.PreVoteReply reply
                && !reply.reject();
    }

    /** Does what is due. Called in each turn, after the messages. */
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
            dueNanos = nowNanos + (1 + candidates.indexOf(id)) * slotNanos;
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

    /** The time until something is due; {@link Long#MAX_VALUE} if nothing is planned. */
    public long restNanos(long nowNanos) {
        return state == State.IDLE ? Long.MAX_VALUE : Math.max(0, dueNanos - nowNanos);
    }
}
