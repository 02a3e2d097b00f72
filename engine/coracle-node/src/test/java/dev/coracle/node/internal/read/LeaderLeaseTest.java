package dev.coracle.node.internal.read;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.node.internal.base.NodeSettings;
import org.junit.jupiter.api.Test;

/** How long a leader may believe that it is the only one. */
class LeaderLeaseTest {
    private static final long TICK = 1_000;

    /** Three quarters of nine ticks. */
    private static final long LENGTH = 6_750;

    /** A monotonic clock may stand anywhere, also just before it wraps. */
    private long now = Long.MAX_VALUE - 3_000;

    private LeaderLease lease(boolean checkQuorum) {
        NodeSettings settings = new NodeSettings();
        settings.tickNanos = TICK;
        settings.electionTicks = 10;
        settings.checkQuorum = checkQuorum;
        settings.clock = () -> now;
        return new LeaderLease(settings);
    }

    @Test
    void aLeaseLastsThreeQuartersOfAnElectionTimeoutMinusOneTickFromTheStartOfItsRound() {
        LeaderLease lease = lease(true);
        assertThat(lease.holds(3)).isFalse();
        long began = lease.now();
        now += 500;
        lease.confirmed(3, began);
        assertThat(lease.holds(3)).isTrue();
        assertThat(lease.holds(4)).as("another term").isFalse();
        now = began + LENGTH - 1;
        assertThat(lease.holds(3)).isTrue();
        now++;
        assertThat(lease.holds(3)).isFalse();
    }

    @Test
    void aLateAnswerToAnOlderRoundDoesNotShortenTheLease() {
        LeaderLease lease = lease(true);
        lease.confirmed(3, now);
        lease.confirmed(3, now - 100);
        now += LENGTH - 1;
        assertThat(lease.holds(3)).isTrue();
    }

    @Test
    void aLeaseDoesNotCarryOverToANewTerm() {
        LeaderLease lease = lease(true);
        lease.confirmed(3, now);
        lease.confirmed(5, now - 100);
        assertThat(lease.holds(3)).isFalse();
        now += LENGTH - 100;
        assertThat(lease.holds(5)).isFalse();
    }

    @Test
    void aLeaseNeedsRenewalInItsSecondHalf() {
        LeaderLease lease = lease(true);
        assertThat(lease.needsRenewal(3)).isTrue();
        lease.confirmed(3, now);
        now += LENGTH / 2;
        assertThat(lease.needsRenewal(3)).isFalse();
        now++;
        assertThat(lease.needsRenewal(3)).isTrue();
    }

    @Test
    void aSuspendedLeaseResumesWithTheNextRound() {
        LeaderLease lease = lease(true);
        lease.confirmed(3, now);
        lease.suspend();
        assertThat(lease.holds(3)).isFalse();
        lease.confirmed(3, now);
        assertThat(lease.holds(3)).isTrue();
    }

    @Test
    void anEndedLeaseCannotBeRenewedInTheSameTerm() {
        LeaderLease lease = lease(true);
        lease.confirmed(3, now);
        lease.end(3);
        assertThat(lease.holds(3)).isFalse();
        lease.confirmed(3, now);
        assertThat(lease.holds(3)).isFalse();
        assertThat(lease.needsRenewal(3)).isFalse();
        lease.confirmed(4, now);
        assertThat(lease.holds(4)).isTrue();
    }

    @Test
    void leasesNeedCheckQuorumAndAClock() {
        LeaderLease unchecked = lease(false);
        unchecked.confirmed(3, now);
        assertThat(unchecked.isEnabled()).isFalse();
        assertThat(unchecked.holds(3)).isFalse();
        LeaderLease timeless = new LeaderLease(new NodeSettings());
        timeless.confirmed(3, timeless.now());
        assertThat(timeless.isEnabled()).isFalse();
        assertThat(timeless.holds(3)).isFalse();
        assertThat(timeless.needsRenewal(3)).isFalse();
    }
}
