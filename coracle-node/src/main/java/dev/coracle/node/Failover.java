package dev.coracle.node;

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
final class Failover {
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
    private final RawNode raw;
    private final Standing standing;
    private final FollowerPromise promise;
    private final Health health;

    private State state = State.IDLE;

    // Valid unless the state is IDLE.
    private long term;
    private long refusedNanos;
    private long dueNanos;
    private int campaigns;

    /** Whether a lower id has asked for a pre-vote and was not refused. Set on arrival, since the reply waits for the disk. */
    private boolean yields;

    /** The time between two campaigns of this node. */
    private long roundNanos;

    Failover(NodeConfig config, RawNode raw, Standing standing, FollowerPromise promise, Health health) {
        this.id = config.id;
        this.enabled = config.fastFailover && config.preVote && config.checkQuorum;
        this.slotNanos = Math.max(1, config.tickNanos * config.electionTicks / SLOTS_PER_ELECTION_TIMEOUT);
        this.raw = raw;
        this.standing = standing;
        this.promise = promise;
        this.health = health;
    }

    void connectionRefused(long peer, long nowNanos) {
        if (enabled && peer == raw.leader() && peer != id) {
            state = State.AWAITING_SILENCE;
            term = raw.term();
            campaigns = 0;
            yields = false;
            refusedNanos = nowNanos;
            dueNanos = nowNanos + slotNanos;
        }
    }

    /** Called in each turn that has renewed the promise. */
    void leaderHeard(long nowNanos) {
        if (state == State.AWAITING_SILENCE && nowNanos - refusedNanos < MAX_LATE_SLOTS * slotNanos) {
            dueNanos = nowNanos + slotNanos;
        } else {
            state = State.IDLE;
        }
    }

    /** Called for each message that the core has taken. */
    void received(Message message) {
        if (state == State.CAMPAIGNING && message instanceof Message.PreVote && isLower(message.from())) {
            yields = true;
        }
    }

    /** Called for each message that leaves. */
    void sent(Message message) {
        if (yields && message instanceof Message.PreVoteReply reply && reply.reject() && isLower(reply.to())) {
            yields = false;
        }
    }

    private boolean isLower(long other) {
        return Long.compareUnsigned(other, id) < 0;
    }

    /** Tells whether a received message would let a campaign go on that this node has given up. */
    boolean ignores(Message message) {
        return state == State.CAMPAIGNING && yields && message instanceof Message.PreVoteReply reply && !reply.reject();
    }

    /** Does what is due. Called in each turn, after the messages. */
    void advance(long nowNanos) {
        if (restNanos(nowNanos) > 0) {
            return;
        }
        if (raw.term() != term || campaigns == MAX_CAMPAIGNS) {
            state = State.IDLE;
        } else if (state == State.AWAITING_SILENCE) {
            forgetLeader(nowNanos);
        } else {
            campaign(nowNanos);
        }
    }

    private void forgetLeader(long nowNanos) {
        state = State.IDLE;
        long leader = raw.leader();
        if (!promise.maybeRelease()) {
            return;
        }
        raw.forgetLeader();
        ConfState configuration = standing.configuration();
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
        if (!yields && !health.declinesLeadership()) {
            raw.campaign();
        }
        dueNanos = nowNanos + roundNanos;
        campaigns++;
    }

    /** The time until something is due; {@link Long#MAX_VALUE} if nothing is planned. */
    long restNanos(long nowNanos) {
        return state == State.IDLE ? Long.MAX_VALUE : Math.max(0, dueNanos - nowNanos);
    }
}
