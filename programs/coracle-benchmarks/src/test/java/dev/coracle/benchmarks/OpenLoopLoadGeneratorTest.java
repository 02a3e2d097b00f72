package dev.coracle.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Times are below 256 ns, which the histogram counts exactly. */
class OpenLoopLoadGeneratorTest {
    private static final long GAP = 10;

    private record Open(long answerNanos, CompletableFuture<?> answer) {}

    private final List<Open> open = new ArrayList<>();
    private final List<Long> sent = new ArrayList<>();
    private final List<Throwable> failures = new ArrayList<>();
    private long now;

    private final LoadGeneratorClock waiter = new LoadGeneratorClock() {
        @Override
        public long nanoTime() {
            return now;
        }

        @Override
        public void sleep(long nanos) {
            now += nanos;
            open.removeIf(one -> one.answerNanos <= now && one.answer.complete(null));
        }

        @Override
        public void await(Future<?> answer, long nanos) {
            for (long waited = 0; waited < nanos && !answer.isDone(); waited++) {
                sleep(1);
            }
        }
    };

    @Test
    void sendsWhatIsDueWithoutWaitingForAnswers() throws InterruptedException {
        OpenLoopLoadGenerator.Result result = loop(100, time -> time + 25).run(55);

        assertThat(sent).containsExactly(10L, 20L, 30L, 40L, 50L);
        assertThat(result.latencies().getTotalCount()).isEqualTo(5);
        assertThat(result.latencies().getValueAtPercentile(100)).isEqualTo(25);
        assertThat(result.unsent()).isZero();
        assertThat(result.nanos()).isEqualTo(75);
    }

    @Test
    void aProposalThatWaitsForRoomCountsFromWhenItWasDue() throws InterruptedException {
        // Nothing is answered before 44.
        OpenLoopLoadGenerator.Result result =
                loop(1, time -> Math.max(time, 44) + 1).run(55);

        assertThat(sent).containsExactly(10L, 45L, 46L, 47L, 50L);
        assertThat(LongStream.rangeClosed(0, 4).map(rank -> result.latencies().getValueAtPercentile(10 + rank * 20)))
                .containsExactly(1L, 8L, 17L, 26L, 35L);
    }

    @Test
    void requestsStillQueuedAtTheEndCountAsUnsent() throws InterruptedException {
        OpenLoopLoadGenerator.Result result = loop(2, time -> time + 200).run(100);

        assertThat(sent).containsExactly(10L, 20L);
        assertThat(result.latencies().getTotalCount()).isEqualTo(2);
        assertThat(result.unsent()).isEqualTo(7);
    }

    @Test
    void aSystemThatBlocksItsCallerDoesNotProlongTheRun() throws InterruptedException {
        Supplier<CompletableFuture<?>> slow = () -> {
            now += 50;
            return CompletableFuture.completedFuture(null);
        };

        OpenLoopLoadGenerator.Result result =
                new OpenLoopLoadGenerator(() -> GAP, 100, slow, failures::add, waiter).run(100);

        assertThat(result.latencies().getTotalCount()).isEqualTo(2);
        assertThat(result.unsent()).isEqualTo(7);
        assertThat(result.nanos()).isEqualTo(110);
    }

    @Test
    void countsWhatFailedApartFromWhatWasAnswered() throws InterruptedException {
        IOException failure = new IOException("lost");

        OpenLoopLoadGenerator.Result result = new OpenLoopLoadGenerator(
                        () -> GAP, 1, () -> CompletableFuture.failedFuture(failure), failures::add, waiter)
                .run(25);

        assertThat(result.failed()).isEqualTo(2);
        assertThat(result.latencies().getTotalCount()).isZero();
        assertThat(failures).containsExactly(failure, failure);
    }

    @Test
    void theGapsOfAPoissonProcessAreExponential() {
        long[] gaps = LongStream.generate(OpenLoopLoadGenerator.poisson(1_000, new SplittableRandom(1)))
                .limit(100_000)
                .toArray();

        assertThat(Arrays.stream(gaps).average().orElseThrow()).isCloseTo(1e6, within(2e4));
        assertThat(Arrays.stream(gaps).filter(gap -> gap > 1e6).count() / 1e5).isCloseTo(1 / Math.E, within(0.01));
    }

    /** A loop on a system that answers at a time that follows from that of the proposal. */
    private OpenLoopLoadGenerator loop(int mostInFlight, LongUnaryOperator answerTime) {
        return new OpenLoopLoadGenerator(
                () -> GAP,
                mostInFlight,
                () -> {
                    CompletableFuture<?> answer = new CompletableFuture<>();
                    sent.add(now);
                    open.add(new Open(answerTime.applyAsLong(now), answer));
                    return answer;
                },
                failures::add,
                waiter);
    }
}
