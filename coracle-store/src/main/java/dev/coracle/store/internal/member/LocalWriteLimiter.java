package dev.coracle.store.internal.member;

import dev.coracle.store.internal.client.StoreRefusalPhrase;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.model.StoreState;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Limits the writes that this member's own process has in flight. On a follower, {@link HeapAdmissionGate} does not
 * check these writes, although they use the follower's heap. If the follower becomes the leader while they are waiting,
 * they even enter the log unchecked. Thread-safe.
 */
final class LocalWriteLimiter {
    private final HeapAdmissionGate gate;

    /** The total {@link WriteHeapCostEstimator} of the attempts in flight. */
    private final AtomicLong underWay = new AtomicLong();

    LocalWriteLimiter(HeapAdmissionGate gate) {
        this.gate = gate;
    }

    /** Sends one attempt of a write, or refuses it as retryable, as a leader would, if too many are in flight. */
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
                return CompletableFuture.failedFuture(StoreRefusalPhrase.STARTING.exception());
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
