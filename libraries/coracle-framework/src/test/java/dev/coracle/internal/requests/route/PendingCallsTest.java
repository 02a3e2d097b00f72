package dev.coracle.internal.requests.route;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PendingCallsTest {
    private static final class Call extends PendingCalls.Call {
        Call() {
            super(Runnable::run);
        }

        @Override
        protected void onReply(byte[] reply) {}

        @Override
        protected void onError(Throwable error) {}
    }

    private final PendingCalls<Call> pending = new PendingCalls<>();

    private Call add() {
        Call call = new Call();
        pending.add(call);
        return call;
    }

    @Test
    void itHoldsTheCallsThatWereAddedAndNotRemoved() {
        long seed = 20_261_227;
        System.out.println("seed " + seed);
        SplittableRandom random = new SplittableRandom(seed);
        List<Call> expected = new ArrayList<>();
        for (int step = 0; step < 2_000; step++) {
            if (expected.isEmpty() || random.nextBoolean()) {
                expected.add(add());
            } else {
                Call call = expected.remove(random.nextInt(expected.size()));
                assertThat(pending.remove(call)).isTrue();
                assertThat(pending.remove(call)).isFalse();
            }
            assertThat(pending.stream()).containsExactlyInAnyOrderElementsOf(expected);
            assertThat(pending.isEmpty()).isEqualTo(expected.isEmpty());
        }
    }

    @Test
    void threadsLoseNoCallAndRemoveEachOnce() {
        List<CompletableFuture<List<Call>>> adders = Stream.generate(() -> CompletableFuture.supplyAsync(
                        () -> Stream.generate(this::add).limit(20_000).toList(), task -> new Thread(task).start()))
                .limit(3)
                .toList();
        List<Call> all = adders.stream().flatMap(adder -> adder.join().stream()).toList();
        assertThat(pending.stream().count()).isEqualTo(all.size());

        CompletableFuture<Long> byOther = CompletableFuture.supplyAsync(
                () -> all.stream().filter(pending::remove).count());
        long removed = all.stream().filter(pending::remove).count();
        assertThat(removed + byOther.join()).isEqualTo(all.size());
        assertThat(pending.isEmpty()).isTrue();
    }
}
