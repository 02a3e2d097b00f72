package dev.coracle.store.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.store.internal.model.StoreResponse;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PendingRequestQuotaTest {
    private final PendingRequestQuota quota =
            new PendingRequestQuota(100, new StoreCallbackScheduler(new DrivenThreads(() -> 0).world()));

    @Test
    void aRequestBeyondTheCountOrTheBytesIsRefusedUnsent() {
        CompletableFuture<StoreResponse> pending = new CompletableFuture<>();
        quota.within(100, () -> pending);
        assertThatThrownBy(quota.within(1, () -> null)::join).hasMessageContaining("which is the limit");

        for (int i = 1; i < 4096; i++) {
            assertThat(quota.within(0, () -> pending)).isNotDone();
        }
        assertThat(quota.within(0, () -> null)).isCompletedExceptionally();
    }

    @Test
    void aRequestThatThrowsFailsAndLeavesItsRoom() {
        assertThat(quota.within(100, () -> {
                    throw new OutOfMemoryError("injected");
                }))
                .isCompletedExceptionally();

        assertThat(quota.within(100, CompletableFuture::new)).isNotDone();
    }

    @Test
    void aCallbackFindsTheRoomOfItsRequestFree() {
        CompletableFuture<StoreResponse> pending = new CompletableFuture<>();
        CompletableFuture<StoreResponse> next =
                quota.within(100, () -> pending).thenCompose(reply -> quota.within(100, () -> pending));

        pending.complete(new StoreResponse.Done(1));

        assertThat(next).isCompletedWithValue(new StoreResponse.Done(1));
    }
}
