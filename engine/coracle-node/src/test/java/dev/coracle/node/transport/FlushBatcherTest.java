package dev.coracle.node.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class FlushBatcherTest {
    private static void await(CompletableFuture<?> future) {
        future.orTimeout(30, TimeUnit.SECONDS).join();
    }

    @Test
    void nothingIsDeferredOutsideABurstOrForASingleItem() {
        assertThat(FlushBatcher.defer(() -> {})).isFalse();
        FlushBatcher.run(1, () -> assertThat(FlushBatcher.defer(() -> {})).isFalse());
        FlushBatcher.run(2, () -> assertThat(FlushBatcher.defer(() -> {})).isTrue());
        assertThat(FlushBatcher.defer(() -> {})).isFalse();
    }

    /** The timer may step in at any time, so only the runs on the burst's own thread are counted. */
    @Test
    void aBatchSharesAFlushThatSeesItsLastItem() {
        Thread own = Thread.currentThread();
        AtomicInteger queued = new AtomicInteger();
        AtomicInteger ownRuns = new AtomicInteger();
        CompletableFuture<Boolean> sawAll = new CompletableFuture<>();
        FlushBatcher.Flush flush = () -> {
            ownRuns.addAndGet(Thread.currentThread().equals(own) ? 1 : 0);
            if (queued.get() == 100) {
                sawAll.complete(true);
            }
        };
        for (int items : new int[] {40, 60}) {
            FlushBatcher.run(items, () -> {
                for (int i = 0; i < items; i++) {
                    queued.incrementAndGet();
                    FlushBatcher.run(2, () -> FlushBatcher.defer(flush));
                }
            });
        }
        await(sawAll);
        assertThat(ownRuns).hasValueLessThanOrEqualTo(2);
    }

    @Test
    void anItemThatBlocksDoesNotHoldBackThoseBeforeIt() {
        FlushBatcher.run(3, () -> {
            for (int i = 0; i < 3; i++) {
                CompletableFuture<Boolean> flushed = new CompletableFuture<>();
                FlushBatcher.defer(() -> flushed.complete(true));
                await(flushed);
            }
        });
    }

    @Test
    void anUnwatchedBatchFlushesOnceAtItsEnd() {
        AtomicInteger runs = new AtomicInteger();
        FlushBatcher.Flush flush = runs::incrementAndGet;
        FlushBatcher.runUnwatched(2, () -> {
            assertThat(FlushBatcher.defer(flush)).isTrue();
            assertThat(FlushBatcher.defer(flush)).isTrue();
            assertThat(runs).hasValue(0);
        });
        assertThat(runs).hasValue(1);
    }

    @Test
    void aFlushThatHasRunCanBeDeferredAgain() {
        List<CompletableFuture<Boolean>> runs = List.of(new CompletableFuture<>(), new CompletableFuture<>());
        AtomicInteger count = new AtomicInteger();
        FlushBatcher.Flush flush = () -> runs.get(count.getAndIncrement()).complete(true);
        FlushBatcher.run(
                2,
                () -> runs.forEach(run -> {
                    FlushBatcher.defer(flush);
                    await(run);
                }));
        assertThat(count).hasValue(2);
    }

    @Test
    void onlyTheEndOfABurstGetsTheFlushThatMayRunTheLoop() {
        CompletableFuture<String> how = new CompletableFuture<>();
        FlushBatcher.run(2, () -> {
            FlushBatcher.defer(new FlushBatcher.Flush() {
                @Override
                public void flush() {
                    how.complete("early");
                }

                @Override
                public void flushAtEnd() {
                    how.complete("at the end");
                }
            });
            FlushBatcher.flushNow();
        });
        await(how);
        assertThat(how).isCompletedWithValue("early");
    }

    @Test
    void aFlushThatThrowsDoesNotLoseTheOthers() {
        AtomicInteger runs = new AtomicInteger();
        assertThatThrownBy(() -> FlushBatcher.runUnwatched(2, () -> {
                    FlushBatcher.defer(() -> {
                        throw new OutOfMemoryError("on purpose");
                    });
                    FlushBatcher.defer(runs::incrementAndGet);
                }))
                .hasMessage("on purpose");
        assertThat(runs).hasValue(1);
    }

    @Test
    void anItemThatThrowsEndsTheBurstWithItsFlushes() {
        CompletableFuture<Boolean> flushed = new CompletableFuture<>();
        assertThatThrownBy(() -> FlushBatcher.run(2, () -> {
                    FlushBatcher.defer(() -> flushed.complete(true));
                    throw new IllegalStateException("thrown on purpose by a test");
                }))
                .hasMessageContaining("on purpose");
        await(flushed);
        assertThat(FlushBatcher.defer(() -> {})).isFalse();
    }
}
