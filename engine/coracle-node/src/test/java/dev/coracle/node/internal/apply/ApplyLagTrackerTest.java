package dev.coracle.node.internal.apply;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ApplyLagTrackerTest {
    @Test
    void theAgeTracksAStateMachineThatAppliesAtHalfSpeed() {
        ApplyLagTracker age = new ApplyLagTracker();
        // Entry n is committed at time n.
        for (long now = 1; now <= 10_000; now++) {
            long expected = now - (now / 2 + 1);
            assertThat(age.update(now, now / 2, now).toNanos()).isBetween(expected * 98 / 100, expected);
        }
        assertThat(age.update(10_000, 10_000, 10_001)).isZero();
    }
}
