package dev.coracle.node.internal.read;

import dev.coracle.node.Clock;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.raft.Check;
import org.jspecify.annotations.Nullable;

/**
 * A leader's lease: the period in which it knows, from its clock alone, that no other node can be leader (thesis
 * §6.4.1). Used only by the node's event loop.
 *
 * <p>After hearing from its leader, a follower grants no vote for one election timeout. So once a quorum has responded
 * to a round of heartbeats, no other leader can be elected until an election timeout after that round began. The lease
 * is based on the heartbeat rounds that confirm ReadIndex requests (thesis §6.4). Those start only after the leader has
 * committed an entry of its term.
 *
 * <p>The lease lasts for three quarters of (election timeout minus one tick). The tick is subtracted because a
 * follower's first tick may come immediately. The factor allows a follower's clock to run up to a third faster than the
 * leader's.
 *
 * <p>Starting a leadership transfer ends the lease for the rest of the term, because followers vote for the transfer's
 * target at any time (thesis §3.10). A configuration change suspends the lease until a quorum of the new configuration
 * has responded.
 *
 * <p>With fast failover, a leader maintains a lease only while lease reads keep arriving. At other times it adds a
 * {@link LeaderLeaseOptOutFlag} to its heartbeats, which allows followers to vote early.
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

    /** The time at which a lease read was last requested. It is valid only if {@link #demanded} is true. */
    private long demandedNanos;

    private boolean demanded;

    /**
     * The last time at which a heartbeat from this leader waived the read lease, which lets followers vote before their
     * election timeout. Valid only if {@link #waived} is true.
     *
     * <p>This field is used only to assert that no lease relies on such a heartbeat. That would be unsafe, because the
     * followers could elect another leader before the lease ends.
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
     * Records that a read wants to use the lease. With {@code fastFailover}, the leader maintains a lease only while
     * such reads keep arriving, because a lease delays the election after a crash.
     */
    void demand() {
        demanded = true;
        demandedNanos = now();
    }

    /**
     * Tells whether a heartbeat round that starts at this time may establish a lease. If {@code fastFailover} is set,
     * that requires a recent lease read.
     */
    boolean mayUseRound(long beganNanos) {
        return !onDemand || (demanded && beganNanos - demandedNanos < lengthNanos);
    }

    /**
     * Returns whether the next heartbeat should carry a lease waiver. A waiver allows followers to vote before their
     * election timeout has passed, which speeds up the failover if this leader crashes.
     *
     * <p>Waivers are sent only if {@code fastFailover} is enabled, and only when no lease can be valid any more. A
     * lease can start up to one lease duration after a read has asked for it, and then lasts for one more duration.
     * This method therefore returns false until two lease durations after the last such read.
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
     * Starts or extends the lease. Called when a quorum has responded to a round of heartbeats that was sent no earlier
     * than {@code beganNanos}.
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

    /** Ends the current lease, and prevents any new lease in the given term. */
    public void end(long leaderTerm) {
        held = false;
        endedTerm = leaderTerm;
    }
}
