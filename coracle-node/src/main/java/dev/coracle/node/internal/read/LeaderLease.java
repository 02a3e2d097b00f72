package dev.coracle.node.internal.read;

import dev.coracle.node.Clock;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.raft.Check;
import org.jspecify.annotations.Nullable;

/**
 * How long a leader knows that nobody else leads, by time alone (thesis §6.4.1). The loop's.
 *
 * <p>A follower that hears from its leader gives its vote to nobody for an election timeout by its own clock. A round of
 * heartbeats that began at some moment and that a quorum has answered therefore keeps other leaders away until an election
 * timeout after that moment, less what clocks may differ by. The round is a read's (thesis §6.4): the core counts its
 * answers by the configuration in force, and begins none before an entry of its term is committed.
 *
 * <p>Of an election timeout one tick is not counted, since a follower's first tick may come at once, and of the rest three
 * quarters: a follower's clock may run up to a third faster than the leader's.
 *
 * <p>What a follower's word does not bind: a candidate that a leader sent (thesis §3.10). Once that message has left,
 * which may arrive at any time, there is no lease in this term any more. A change of the configuration ends the lease
 * until the next round, which is counted by the new one.
 *
 * <p>With fast failover, a leader takes a lease only while reads ask for one, and sends a {@link LeaseWaiver} with its
 * heartbeats otherwise.
 */
public final class LeaderLease {
    private final @Nullable Clock clock;
    private final long lengthNanos;
    private final boolean onDemand;

    /** The term in which it holds, or last held; 0 before the first. */
    private long term;

    private long endNanos;
    private boolean held;

    /** The last term in which somebody was sent to take over. */
    private long endedTerm;

    /** When a read last asked for the lease; valid once {@link #demanded}. */
    private long demandedNanos;

    private boolean demanded;

    /**
     * When the last waiver was sent; valid once {@link #waived}. Invariant: no waiver is sent between the beginning of a
     * lease's round and the end of that lease. Any heartbeat of that time may confirm the round.
     */
    private long waivedNanos;

    private boolean waived;

    public LeaderLease(NodeSettings settings) {
        onDemand = settings.fastFailover;
        // Without the check followers vote for anybody at any time.
        clock = settings.checkQuorum ? settings.clock : null;
        lengthNanos = (settings.electionTicks - 1) * settings.tickNanos / 4 * 3;
    }

    /** Tells whether there can be a lease at all. */
    boolean isEnabled() {
        return clock != null;
    }

    /** The time now, for {@link #confirmed}; any number if there can be no lease. */
    long now() {
        return clock == null ? 0 : clock.nanoTime();
    }

    /** Notes that a read asks for the lease. */
    void demand() {
        demanded = true;
        demandedNanos = now();
    }

    /** Tells whether a round that begins at this time may be {@link #confirmed}. */
    boolean mayUseRound(long beganNanos) {
        return !onDemand || (demanded && beganNanos - demandedNanos < lengthNanos);
    }

    /**
     * Tells whether a heartbeat that is sent now gets a waiver. A round may begin up to one length after the last demand, and
     * its lease lasts for one more.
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

    /** A quorum has answered the leader of a term, in a round that began after {@code beganNanos}. */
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

    /** Tells whether the leader of a term is the only one, at the moment when this is called. */
    boolean holds(long leaderTerm) {
        return leftNanos(leaderTerm) > 0;
    }

    /** Tells whether it is time for the next round, so that a lease that is in use does not end. */
    boolean needsRenewal(long leaderTerm) {
        return clock != null && leaderTerm != endedTerm && leftNanos(leaderTerm) < lengthNanos / 2;
    }

    private long leftNanos(long leaderTerm) {
        return clock == null || !held || term != leaderTerm ? 0 : endNanos - clock.nanoTime();
    }

    /** The lease holds no longer, until the next round is answered. */
    public void interrupt() {
        held = false;
    }

    /** In this term there is no lease any more. */
    public void end(long leaderTerm) {
        held = false;
        endedTerm = leaderTerm;
    }
}
