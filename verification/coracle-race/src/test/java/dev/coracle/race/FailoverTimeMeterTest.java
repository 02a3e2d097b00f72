package dev.coracle.race;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.benchmarks.LoadGeneratorClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class FailoverTimeMeterTest {
    private static final long GAP = FailoverTimeMeter.GAP.toNanos();

    private final List<CompletableFuture<?>> beforeKill = new ArrayList<>();
    private final List<CompletableFuture<?>> afterKill = new ArrayList<>();
    private boolean killed;
    private long now;

    private final LoadGeneratorClock waiter = new LoadGeneratorClock() {
        @Override
        public long nanoTime() {
            return now;
        }

        @Override
        public void sleep(long nanos) {
            now += nanos;
        }

        @Override
        public void await(Future<?> answer, long nanos) {
            now += answer.isDone() ? 0 : nanos;
        }
    };

    @Test
    void neitherTheOldLeadersLastAnswersNorLostWritesDecide() throws InterruptedException {
        long nanos = measure(() -> {
            beforeKill.forEach(answer -> answer.complete(null));
            return afterKill.size() < 100 ? new CompletableFuture<>() : CompletableFuture.completedFuture(null);
        });

        assertThat(beforeKill).isNotEmpty();
        assertThat(nanos).isEqualTo(100 * GAP);
    }

    @Test
    void aWriteThatWasHeldForTheNewLeaderCounts() throws InterruptedException {
        long nanos = measure(() -> {
            if (afterKill.size() == 10) {
                afterKill.get(0).complete(null);
            }
            return new CompletableFuture<>();
        });

        assertThat(nanos).isEqualTo(11 * GAP);
    }

    @Test
    void aFailureIsFollowedByTheNextWriteAtOnce() throws InterruptedException {
        long nanos = measure(() -> {
            now++;
            return afterKill.size() < 9
                    ? CompletableFuture.failedFuture(new IOException("refused"))
                    : CompletableFuture.completedFuture(null);
        });

        assertThat(nanos).isEqualTo(10);
    }

    @Test
    void aClusterThatNeverAnswersAgainIsGivenUp() {
        assertThatThrownBy(() -> measure(CompletableFuture::new))
                .hasMessage("No write was acknowledged in the 30 s after the leader was killed");
    }

    private long measure(Supplier<CompletableFuture<?>> withoutLeader) throws InterruptedException {
        Supplier<CompletableFuture<?>> write = () -> {
            CompletableFuture<?> answer = killed ? withoutLeader.get() : new CompletableFuture<>();
            (killed ? afterKill : beforeKill).add(answer);
            return answer;
        };
        return new FailoverTimeMeter(write, waiter).measure(() -> killed = true);
    }
}
