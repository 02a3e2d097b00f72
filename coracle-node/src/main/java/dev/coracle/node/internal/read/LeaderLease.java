package dev.coracle.node.internal.read;

import dev.coracle.node.Clock;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.raft.Check;
import org.jspecify.annotations.Nullable;

/**
 * The period in which a leader knows from its clock alone that no other node leads (thesis §6.4.1). Used only by the
 * node's event loop.
 *
 * <p>After hearing from its leader, a follower grants no vote for one election timeout by its own clock. So once a
 * quorum has answered a round of heartbeats, no other leader can be elected until an election timeout after that round
 * began. The lease uses the heartbeat rounds that confirm ReadIndex requests (thesis §6.4). The Raft core takes their
 * quorum from the current configuration, and starts no round until an entry of its term is committed.
 *
 * <p>The lease is shorter than an election timeout for two reasons. One tick is subtracted, since a follower's first
 * tick may come at once. Only three quarters of the rest count, since a follower's clock may run up to a third faster
 * than the leader's.
 *
 * <p>Followers do vote for the target of a leadership transfer (thesis §3.10). The transfer message may arrive at any
 * time, so sending it ends the lease for the rest of the term. A configuration change suspends the lease until a quorum
 * of the new configuration answers a round.
 *
 * <p>With fast failover, a leader holds a lease only while reads ask for one. At other times it marks its heartbeats
 * with a {@link LeaseWaiver}, which tells followers that no lease depends on them.
 */
public final class LeaderLease {
    private final @Nullable Clock clock;
    private final long lengthNanos;
    private final boolean onDemand;

    /** The term of the current or most recent lease, or 0 before the first lease. */
    private long term;

    private long endNanos;
    private boolean held;

    /**
     * The last term in which this leader told another node to take over. No lease is possible in that term any more.
     */
    private long endedTerm;

    /** The time at which a read last asked for the lease. It is valid only if {@link #demanded} is true. */
    private long demandedNanos;

    private boolean demanded;

    /**
     * The last time at which this leader sent a waiver: a heartbeat that tells a follower that no lease depends on it.
     * Used only to check the invariant below, and valid only if {@link #waived} is true.
     *
     * <p>Invariant: no waiver is sent from the start of a lease's heartbeat round until that lease ends. A follower's
     * reply to any heartbeat in that period may count towards the lease's quorum. But a follower that has received a
     * waiver may vote early, which would break the lease.
     */
    private long waivedNanos;

    private boolean waived;

    public LeaderLease(NodeSettings settings) {
        onDemand = settings.fastFailover;
        // Without check-quorum, followers grant votes at any time, so a lease would not be safe.
        clock = settings.checkQuorum ? settings.clock : null;
        lengthNanos = (settings.electionTicks - 1) * settings.tickNanos / 4 * 3;
    }

    /** Tells whether leases are enabled, which needs a clock and check-quorum. */
    boolean isEnabled() {
        return clock != null;
    }

    /** Returns the current time of the lease's clock, or 0 if leases are disabled. */
    long now() {
        return clock == null ? 0 : clock.nanoTime();
    }

    /**
     * Records that a read has asked for the lease. If {@code fastFailover} is set, the leader holds a lease only while
     * reads keep asking. The reason is that followers must wait out the lease before they replace a crashed leader.
     */
    void demand() {
        demanded = true;
        demandedNanos = now();
    }

    /**
     * Tells whether a heartbeat round that starts at this time may establish a lease. If {@code fastFailover} is set, a
     * read must have asked for the lease recently.
     */
    boolean mayUseRound(long beganNanos) {
        return !onDemand || (demanded && beganNanos - demandedNanos < lengthNanos);
    }

    /**
     * Decides whether the next heartbeat tells followers that no lease depends on them, so that they can vote early if
     * this leader dies. Such a heartbeat is sent only with {@code fastFailover}, and only when every lease has expired.
     *
     * <p>That is certain two lease lengths after a read last asked for the lease. A lease can start up to one lease
     * length after that read, and then lasts for one more.
     */
    public boolean maybeWaive() {
        long nowNanos = now();
        if (!onDemand || (isEnabled() && demanded && nowNanos - demandedNanos < 2 * lengthNanos)) {
            return false;
        }
        Check.that(!holds(term), "the lease of term %d is waived while it holds", term);
        waived = true;
        waivedNanos = nowNanos;
        return true;
    }

    /**
     * Starts or extends the lease, because a quorum has answered a heartbeat round that this leader started at or after
     * {@code beganNanos}.
     */
    void confirmed(long newTerm, long beganNanos) {
        if (clock == null || newTerm == endedTerm) {
            return;
        }
        long end = beganNanos + lengthNanos;
        Check.that(
                !waived || waivedNanos - beganNanos <= 0 || clock.nanoTime() - end >= 0,
                "a lease of term %d would rest on heartbeats that waived it",
                newTerm);
        if (!held || newTerm != term || end - endNanos > 0) {
            held = true;
            term = newTerm;
            endNanos = end;
        }
    }

    /** Tells whether the leader of this term holds the lease right now, so that no other leader can exist. */
    boolean holds(long leaderTerm) {
        return leftNanos(leaderTerm) > 0;
    }

    /** Tells whether less than half of the lease is left, so that a new heartbeat round should renew it. */
    boolean needsRenewal(long leaderTerm) {
        return clock != null && leaderTerm != endedTerm && leftNanos(leaderTerm) < lengthNanos / 2;
    }

    private long leftNanos(long leaderTerm) {
        return clock == null || !held || term != leaderTerm ? 0 : endNanos - clock.nanoTime();
    }

    /** Suspends the lease until a quorum answers the next heartbeat round. */
    public void suspend() {
        held = false;
    }

    /** Ends the lease for the rest of this term. */
    public void end(long leaderTerm) {
        held = false;
        endedTerm = leaderTerm;
    }
}
