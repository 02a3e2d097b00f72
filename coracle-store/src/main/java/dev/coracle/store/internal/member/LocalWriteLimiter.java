package dev.coracle.store.internal.member;

import dev.coracle.store.internal.client.StoreErrorMessagePrefix;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.model.StoreState;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Limits the pending writes that come from this member's own process. Thread-safe.
 *
 * <p>{@link HeapAdmissionGate} does not check these writes while the member is a follower, although they use the
 * follower's heap. If the follower then becomes the leader, the pending writes even enter the log without that check.
 */
final class LocalWriteLimiter {
    private final HeapAdmissionGate gate;

    /** The total heap cost of the writes in flight, as estimated by {@link WriteHeapCostEstimator}. */
    private final AtomicLong underWay = new AtomicLong();

    LocalWriteLimiter(HeapAdmissionGate gate) {
        this.gate = gate;
    }

    /**
     * Sends one attempt of a write. If too many writes are already in flight, fails instead with the same retryable
     * refusal that a leader would use.
     */
    CompletableFuture<StoreResponse> pace(
            Request request, StoreState state, Supplier<CompletableFuture<StoreResponse>> send) {
        long cost = WriteHeapCostEstimator.of(request);
        HeapBudget tightest = cost == 0 ? null : gate.tightest(state);
        if (tightest == null) {
            return send.get();
        }
        boolean sent = false;
        try {
            if (underWay.getAndAdd(cost) >= tightest.roomBeside(cost, state)) {
                return CompletableFuture.failedFuture(StoreErrorMessagePrefix.STARTING.exception());
            }
            CompletableFuture<StoreResponse> reply = send.get();
            var unused = reply.whenComplete((done, failure) -> underWay.addAndGet(-cost));
            sent = true;
            return reply;
        } finally {
            if (!sent) {
                underWay.addAndGet(-cost);
            }
        }
    }
}
