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
 * <p>These writes use this member's heap, but {@link HeapAdmissionGate} checks writes only on the leader. A write that
 * was submitted while this member was a follower also bypasses that check if this member then becomes the leader.
 */
final class LocalWriteLimiter {
    private final HeapAdmissionGate gate;

    /** The total heap cost of the writes in flight, as estimated by {@link WriteHeapCostEstimator}. */
    private final AtomicLong underWay = new AtomicLong();

    LocalWriteLimiter(HeapAdmissionGate gate) {
        this.gate = gate;
    }

    /**
     * Sends one attempt of a write. If the writes in flight already use too much heap, fails the attempt instead, with
     * the same retryable error that the leader would return.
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
