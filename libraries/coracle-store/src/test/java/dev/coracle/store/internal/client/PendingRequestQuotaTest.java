package dev.coracle.store.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.coracle.Heap;
import dev.coracle.store.Op;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.wire.Wire;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The quota as a sender applies it, with a member whose answers the test gives. */
class PendingRequestQuotaTest extends StubConnection {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final int MAX_REQUESTS = 4096;

    private final DrivenThreads threads = new DrivenThreads(() -> 0);
    private final StoreRequestSender requests =
            new StoreRequestSender(this, new StoreCallbackScheduler(threads.world()), TIMEOUT, null);
    private CompletableFuture<StoreResponse> answer = new CompletableFuture<>();

    private CompletableFuture<StoreResponse> put(int valueBytes) {
        Op.Put put = Op.put(ByteString.copyFromUtf8("key"), ByteString.copyFrom(new byte[valueBytes]));
        return requests.propose(new Request.Write(Op.all(put)), TIMEOUT);
    }

    private void fill(int count, int valueBytes) {
        for (int i = 0; i < count; i++) {
            assertThat(put(valueBytes)).isNotDone();
        }
    }

    @Test
    void aRequestBeyondTheCountOrTheBytesIsRefusedUnsent() {
        fill(31, 1 << 20);
        assertThatThrownBy(put(1 << 20)::join).hasMessageContaining("which is the limit");

        fill(MAX_REQUESTS - 31, 0);
        assertThatThrownBy(put(0)::join).hasMessageContaining("which is the limit");
    }

    @Test
    void aSmallHeapLowersTheQuotaButAdmitsTheLargestRequest() {
        PendingRequestQuota small = new PendingRequestQuota(new Heap(128 << 20, true, 0));
        small.take(8 << 20);
        assertThatThrownBy(() -> small.take(1)).hasMessageContaining("which is the limit");

        new PendingRequestQuota(new Heap(1 << 20, true, 0)).take(Wire.MAX_REQUEST_BYTES);
    }

    @Test
    void aRequestThatThrowsFailsAndLeavesItsRoom() {
        fill(MAX_REQUESTS - 1, 0);
        for (int uses = 0; uses < 2; uses++) {
            threads.failAfter(uses);
            assertThat(put(0)).isCompletedExceptionally();
        }

        assertThat(put(0)).isNotDone();
        assertThat(put(0)).isCompletedExceptionally();
    }

    @Test
    void aCallbackFindsTheRoomOfItsRequestFree() {
        fill(MAX_REQUESTS - 1, 0);
        answer = new CompletableFuture<>();
        CompletableFuture<StoreResponse> next = put(0).thenCompose(reply -> put(0));

        answer.complete(new StoreResponse.Done(1));

        assertThat(next).isCompletedWithValue(new StoreResponse.Done(1));
    }

    @Override
    public CompletableFuture<StoreResponse> propose(Request.Command command, Duration timeout) {
        return answer;
    }
}
