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
 * <p>After one step of silence the follower forgets its leader, and so grants pre-votes. Then the voters campaign one step
 * apart, in the order of their ids. They repeat that, since the voter with the newest log may have been too early for the
 * others. If the term does not change, or the votes are split, the usual election timeout follows.
 */
final class Failover {
    private static final int STEPS_PER_ELECTION_TIMEOUT = 50;

    /** Messages of a dead leader may still be queued. A leader that is heard for more steps than this is alive. */
    private static final int MAX_LATE_STEPS = 10;

    private static final int MAX_CAMPAIGNS = 3;

    private enum State {
        IDLE,
        AWAITING_SILENCE,
        CAMPAIGNING
    }

    private final long id;
    private final boolean enabled;
    private final long stepNanos;
    private final RawNode raw;
    private final Standing standing;
    private final FollowerPromise promise;
    private final Health health;

    private State state = State.IDLE;

    // Valid unless the state is IDLE.
    private long term;
    private long refusedNanos;
    private long dueNanos;

    // Valid while campaigning.
    private long roundNanos;
    private int campaigns;

    Failover(NodeConfig config, RawNode raw, Standing standing, FollowerPromise promise, Health health) {
        this.id = config.id;
        this.enabled = config.fastFailover && config.preVote && config.checkQuorum;
        this.stepNanos = Math.max(1, config.tickNanos * config.electionTicks / STEPS_PER_ELECTION_TIMEOUT);
        this.raw = raw;
        this.standing = standing;
        this.promise = promise;
        this.health = health;
    }

    void connectionRefused(long peer, long nowNanos) {
        if (enabled && peer == raw.leader() && peer != id) {
            state = State.AWAITING_SILENCE;
            term = raw.term();
            refusedNanos = nowNanos;
            dueNanos = nowNanos + stepNanos;
        }
    }

    /** Called in each turn that has renewed the promise. */
    void leaderHeard(long nowNanos) {
        if (state == State.AWAITING_SILENCE && nowNanos - refusedNanos < MAX_LATE_STEPS * stepNanos) {
            dueNanos = nowNanos + stepNanos;
        } else {
            state = State.IDLE;
        }
    }

    /** Lets another voter's campaign finish first. */
    void received(Message message, long nowNanos) {
        if (state == State.CAMPAIGNING && message instanceof Message.PreVote && dueNanos - nowNanos < stepNanos) {
            dueNanos = nowNanos + stepNanos;
        }
    }

    /** Takes the next step if it is due. Called in each turn, after the messages. */
    void advance(long nowNanos) {
        if (restNanos(nowNanos) > 0) {
            return;
        }
        if (raw.term() != term) {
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
            dueNanos = nowNanos + (1 + candidates.indexOf(id)) * stepNanos;
            roundNanos = (1 + candidates.size()) * stepNanos;
            campaigns = 0;
        }
    }

    private void campaign(long nowNanos) {
        if (!health.declinesLeadership()) {
            raw.campaign();
        }
        dueNanos = nowNanos + roundNanos;
        if (++campaigns == MAX_CAMPAIGNS) {
            state = State.IDLE;
        }
    }

    /** The time until the next step; {@link Long#MAX_VALUE} if none is planned. */
    long restNanos(long nowNanos) {
        return state == State.IDLE ? Long.MAX_VALUE : Math.max(0, dueNanos - nowNanos);
    }
}
