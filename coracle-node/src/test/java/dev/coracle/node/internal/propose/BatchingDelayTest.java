package dev.coracle.node.internal.propose;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BatchingDelayTest {
    private static final long MICROSECOND = 1_000;
    private static final long MILLISECOND = 1_000_000;

    private final BatchingDelay batchingDelay = new BatchingDelay();
    private long now = Long.MAX_VALUE - MILLISECOND;

    private void arrive(int callers) {
        for (int i = 0; i < callers; i++) {
            batchingDelay.arrived();
        }
    }

    /** Ten proposals come while ten others are under way, and their callers do not come back; tells how long the ten wait. */
    private long waitInVain() {
        arrive(10);
        long begin = now;
        while (batchingDelay.shouldWait(10, now - begin < MILLISECOND ? 10 : 0, now)) {
            now += 10 * MICROSECOND;
            if (now - begin == MILLISECOND) {
                batchingDelay.answered(10, now);
            }
        }
        return now - begin;
    }

    @Test
    void aSingleCallerIsNeverDelayed() {
        for (int i = 0; i < 10; i++) {
            arrive(1);
            assertThat(batchingDelay.shouldWait(1, 0, now)).isFalse();
            now += MILLISECOND;
            assertThat(batchingDelay.shouldWait(0, 1, now)).isFalse();
            batchingDelay.answered(1, now);
        }
    }

    @Test
    void twoAlternatingGroupsOfCallersMergeIntoOneBatch() {
        arrive(40);
        assertThat(batchingDelay.shouldWait(40, 0, now)).isFalse();
        arrive(20);
        assertThat(batchingDelay.shouldWait(20, 40, now)).isTrue();
        assertThat(batchingDelay.restNanos(now)).isEqualTo(10 * MILLISECOND);
        now += MILLISECOND;
        batchingDelay.answered(40, now);
        assertThat(batchingDelay.shouldWait(20, 0, now)).isTrue();
        assertThat(batchingDelay.restNanos(now)).isEqualTo(MILLISECOND / 4);
        arrive(33);
        assertThat(batchingDelay.shouldWait(53, 0, now))
                .as("7 of 60 are missing")
                .isTrue();
        arrive(1);
        assertThat(batchingDelay.shouldWait(54, 0, now))
                .as("the last 6 are not waited for")
                .isFalse();
        assertThat(batchingDelay.restNanos(now)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void delaysBecomeRarerWhenCallersDoNotReturn() {
        arrive(10);
        assertThat(batchingDelay.shouldWait(10, 0, now)).isFalse();
        assertThat(waitInVain()).isEqualTo(5 * MILLISECOND / 4);
        long waited = 0;
        long begin = now;
        while (now - begin < 10_000 * MILLISECOND) {
            waited += waitInVain();
            now += MILLISECOND;
        }
        assertThat(waited).isBetween(MILLISECOND, 20 * MILLISECOND);
    }

    @Test
    void theDelayOfAProposalIsBounded() {
        arrive(1);
        assertThat(batchingDelay.shouldWait(1, 5, now)).isTrue();
        now += 10 * MILLISECOND - 1;
        assertThat(batchingDelay.shouldWait(1, 5, now)).isTrue();
        assertThat(batchingDelay.restNanos(now)).isEqualTo(1);
        now++;
        assertThat(batchingDelay.restNanos(now)).isZero();
        assertThat(batchingDelay.shouldWait(1, 5, now)).isFalse();
    }

    @Test
    void proposalsLeftOverFromAReleasedBatchAreNotDelayedAgain() {
        arrive(100);
        assertThat(batchingDelay.shouldWait(100, 0, now)).isFalse();
        arrive(1);
        assertThat(batchingDelay.shouldWait(31, 70, now))
                .as("30 were let go before")
                .isFalse();
        arrive(1);
        assertThat(batchingDelay.shouldWait(1, 101, now)).isTrue();
    }

    @Test
    void thereIsNoDelayWhileNoProposalIsReady() {
        arrive(1);
        assertThat(batchingDelay.shouldWait(1, 5, now)).isTrue();
        assertThat(batchingDelay.shouldWait(0, 5, now)).isFalse();
        assertThat(batchingDelay.restNanos(now)).isEqualTo(Long.MAX_VALUE);
    }
}
