package dev.coracle.node.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class BurstTest {
    private static void await(CompletableFuture<?> future) {
        future.orTimeout(30, TimeUnit.SECONDS).join();
    }

    @Test
    void nothingIsDeferredOutsideABurstOrForASingleItem() {
        assertThat(Burst.defer(() -> {})).isFalse();
        Burst.run(1, () -> assertThat(Burst.defer(() -> {})).isFalse());
        Burst.run(2, () -> assertThat(Burst.defer(() -> {})).isTrue());
        assertThat(Burst.defer(() -> {})).isFalse();
    }

    /** The timer may step in at any time, so only the runs on the burst's own thread are counted. */
    @Test
    void aBatchSharesAFlushThatSeesItsLastItem() {
        Thread own = Thread.currentThread();
        AtomicInteger queued = new AtomicInteger();
        AtomicInteger ownRuns = new AtomicInteger();
        CompletableFuture<Boolean> sawAll = new CompletableFuture<>();
        Burst.Flush flush = () -> {
            ownRuns.addAndGet(Thread.currentThread().equals(own) ? 1 : 0);
            if (queued.get() == 100) {
                sawAll.complete(true);
            }
        };
        for (int items : new int[] {40, 60}) {
            Burst.run(items, () -> {
                for (int i = 0; i < items; i++) {
                    queued.incrementAndGet();
                    Burst.run(2, () -> Burst.defer(flush));
                }
            });
        }
        await(sawAll);
        assertThat(ownRuns).hasValueLessThanOrEqualTo(2);
    }

    @Test
    void anItemThatBlocksDoesNotHoldBackThoseBeforeIt() {
        Burst.run(3, () -> {
            for (int i = 0; i < 3; i++) {
                CompletableFuture<Boolean> flushed = new CompletableFuture<>();
                Burst.defer(() -> flushed.complete(true));
                await(flushed);
            }
        });
    }

    @Test
    void anUnwatchedBatchFlushesOnceAtItsEnd() {
        AtomicInteger runs = new AtomicInteger();
        Burst.Flush flush = runs::incrementAndGet;
        Burst.runUnwatched(2, () -> {
            assertThat(Burst.defer(flush)).isTrue();
            assertThat(Burst.defer(flush)).isTrue();
            assertThat(runs).hasValue(0);
        });
        assertThat(runs).hasValue(1);
    }

    @Test
    void aFlushThatHasRunCanBeDeferredAgain() {
        List<CompletableFuture<Boolean>> runs = List.of(new CompletableFuture<>(), new CompletableFuture<>());
        AtomicInteger count = new AtomicInteger();
        Burst.Flush flush = () -> runs.get(count.getAndIncrement()).complete(true);
        Burst.run(
                2,
                () -> runs.forEach(run -> {
                    Burst.defer(flush);
                    await(run);
                }));
        assertThat(count).hasValue(2);
    }

    @Test
    void onlyTheEndOfABurstGetsTheFlushThatMayRunTheLoop() {
        CompletableFuture<String> how = new CompletableFuture<>();
        Burst.run(2, () -> {
            Burst.defer(new Burst.Flush() {
                @Override
                public void flush() {
                    how.complete("early");
                }

                @Override
                public void flushAtEnd() {
                    how.complete("at the end");
                }
            });
            Burst.flushNow();
        });
        await(how);
        assertThat(how).isCompletedWithValue("early");
    }

    @Test
    void aFlushThatThrowsDoesNotLoseTheOthers() {
        AtomicInteger runs = new AtomicInteger();
        assertThatThrownBy(() -> Burst.runUnwatched(2, () -> {
                    Burst.defer(() -> {
                        throw new OutOfMemoryError("on purpose");
                    });
                    Burst.defer(runs::incrementAndGet);
                }))
                .hasMessage("on purpose");
        assertThat(runs).hasValue(1);
    }

    @Test
    void anItemThatThrowsEndsTheBurstWithItsFlushes() {
        CompletableFuture<Boolean> flushed = new CompletableFuture<>();
        assertThatThrownBy(() -> Burst.run(2, () -> {
                    Burst.defer(() -> flushed.complete(true));
                    throw new IllegalStateException("thrown on purpose by a test");
                }))
                .hasMessageContaining("on purpose");
        await(flushed);
        assertThat(Burst.defer(() -> {})).isFalse();
    }
}
