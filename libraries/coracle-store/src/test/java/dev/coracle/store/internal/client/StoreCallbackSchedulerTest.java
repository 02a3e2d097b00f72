package dev.coracle.store.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class StoreCallbackSchedulerTest {
    private long nowNanos;
    private final DrivenThreads threads = new DrivenThreads(() -> nowNanos);
    private final StoreCallbackScheduler scheduler = new StoreCallbackScheduler(threads.world());

    @Test
    void aCallbackThatCouldNotStartRunsWithoutAFurtherRequest() {
        CompletableFuture<String> response = new CompletableFuture<>();
        CompletableFuture<Integer> callback = scheduler.forApplication(response).thenApply(String::length);

        threads.exhausted = true;
        response.complete("four");
        threads.exhausted = false;
        assertThat(callback).isNotDone();

        nowNanos += TimeUnit.SECONDS.toNanos(1);
        threads.work();

        assertThat(callback).isCompletedWithValue(4);
    }
}
