package dev.coracle.node.internal.propose;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class BatchingDelayTest {
    private static final long MICROSECOND = 1_000;
    private static final long MILLISECOND = 1_000_000;

    private final BatchingDelay batchingDelay = new BatchingDelay();
    private long now = Long.MAX_VALUE - MILLISECOND;

    private void arrive(int callers) {
        for (int i = 0; i < callers; i++) {
            batchingDelay.arrived(100, now);
        }
    }

    @Test
    void onAnOverloadedHostProposalsWaitForTheCommitButNotForItsCallers() {
        batchingDelay.setOverloaded(true);
        for (int batch = 0; batch < 100; batch++) {
            arrive(2);
            assertThat(batchingDelay.shouldWait(2, 40, now)).isTrue();
            assertThat(batchingDelay.restNanos(now)).isEqualTo(30 * MILLISECOND);
            now += 20 * MILLISECOND;
            assertThat(batchingDelay.shouldWait(2, 40, now)).isTrue();
            batchingDelay.answered(40, now);
            assertThat(batchingDelay.shouldWait(2, 0, now)).isFalse();
        }
    }

    @Test
    void anOverloadDelaysNeitherForEverNorWhatIsLeftOverNorAFullBatch() {
        batchingDelay.setOverloaded(true);
        arrive(5);
        assertThat(batchingDelay.shouldWait(5, 1, now)).isTrue();
        now += 30 * MILLISECOND;
        assertThat(batchingDelay.shouldWait(5, 1, now)).isFalse();
        assertThat(batchingDelay.shouldWait(3, 3, now)).isFalse();
        arrive(160);
        assertThat(batchingDelay.shouldWait(160, 6, now)).isFalse();
        batchingDelay.arrived(64 << 10, now);
        assertThat(batchingDelay.shouldWait(1, 166, now)).isFalse();
    }

    @Test
    void aDelayThatOutlastsAnOverloadDoesNotSuspendOrdinaryDelays() {
        batchingDelay.setOverloaded(true);
        arrive(5);
        assertThat(batchingDelay.shouldWait(5, 1, now)).isTrue();
        now += 25 * MILLISECOND;
        batchingDelay.setOverloaded(false);
        assertThat(batchingDelay.shouldWait(5, 1, now)).isFalse();

        arrive(1);
        assertThat(batchingDelay.shouldWait(1, 6, now)).isTrue();
    }

    /** Proposals arrive at planned times, and a commit takes a millisecond, however many are under way. */
    private final class Load {
        private record Batch(long committedAt, int size) {}

        final PriorityQueue<Long> arrivals = new PriorityQueue<>();
        final ArrayDeque<Batch> underWay = new ArrayDeque<>();
        long elapsed;
        int ready;
        int uncommitted;
        long proposals;
        long delayedProposals;
        long batches;

        /** @param onAnswer runs for each committed proposal */
        void run(long nanos, Runnable onAnswer) {
            proposals = 0;
            delayedProposals = 0;
            batches = 0;
            boolean delaying = false;
            for (long end = elapsed + nanos; elapsed < end; elapsed += 20 * MICROSECOND, now += 20 * MICROSECOND) {
                while (!underWay.isEmpty() && underWay.element().committedAt <= elapsed) {
                    int size = underWay.remove().size;
                    uncommitted -= size;
                    batchingDelay.answered(size, now);
                    IntStream.range(0, size).forEach(caller -> onAnswer.run());
                }
                for (; !arrivals.isEmpty() && arrivals.element() <= elapsed; arrivals.remove()) {
                    arrive(1);
                    ready++;
                }
                if (batchingDelay.shouldWait(ready, uncommitted, now)) {
                    delaying = true;
                } else if (ready > 0) {
                    underWay.add(new Batch(elapsed + MILLISECOND, ready));
                    uncommitted += ready;
                    proposals += ready;
                    delayedProposals += delaying ? ready : 0;
                    batches++;
                    ready = 0;
                    delaying = false;
                }
            }
        }
    }

    private static Random seeded() {
        long seed = Long.getLong("coracle.seed", 1);
        System.out.println("seed " + seed);
        return new Random(seed);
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
        assertThat(batchingDelay.restNanos(now)).isEqualTo(2 * MILLISECOND);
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
    void theLastThirdOfTheCallersIsAwaitedOnlyWhileMoreKeepComing() {
        arrive(60);
        assertThat(batchingDelay.shouldWait(60, 0, now)).isFalse();
        now += MILLISECOND;
        batchingDelay.answered(60, now);
        arrive(40);
        assertThat(batchingDelay.shouldWait(40, 0, now)).isTrue();
        now += 99 * MICROSECOND;
        arrive(1);
        assertThat(batchingDelay.shouldWait(41, 0, now)).isTrue();
        now += 100 * MICROSECOND;
        assertThat(batchingDelay.shouldWait(41, 0, now)).isFalse();
    }

    @Test
    void aFullBatchIsNotDelayed() {
        arrive(159);
        assertThat(batchingDelay.shouldWait(159, 500, now)).isTrue();
        arrive(1);
        assertThat(batchingDelay.shouldWait(160, 500, now)).isFalse();
    }

    @Test
    void callersThatNeedARoundTripToComeBackShareOneCommit() {
        Random random = seeded();
        Load load = new Load();
        random.longs(64, 0, 2 * MILLISECOND).forEach(load.arrivals::add);
        Runnable comeBack = () -> load.arrivals.add(load.elapsed + random.nextLong(500, 1_000) * MICROSECOND);
        load.run(100 * MILLISECOND, comeBack);
        load.run(1_000 * MILLISECOND, comeBack);
        assertThat(load.proposals / load.batches).isGreaterThan(48);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 500, 1_000, 2_000, 5_000, 20_000, 50_000})
    void proposalsThatArriveAtRandomAreHardlyEverDelayed(int perSecond) {
        Random random = seeded();
        Load load = new Load();
        for (long at = 0; at < 12_000 * MILLISECOND; at += (long) (random.nextExponential() * 1e9 / perSecond)) {
            load.arrivals.add(at);
        }
        load.run(4_000 * MILLISECOND, () -> {});
        load.run(8_000 * MILLISECOND, () -> {});
        assertThat(load.delayedProposals).isLessThan(load.proposals / 100);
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
