package dev.coracle.store.internal.member;

import dev.coracle.store.internal.client.Refusal;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.State;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Limits the writes that this member's own process has in flight. A follower's {@link GrowthGate} does not check them,
 * but their copies use its heap, and no gate checks them later if it is elected while they wait. Thread-safe.
 */
final class OwnWrites {
    private final GrowthGate gate;

    /** The total {@link WriteCost} of the attempts in flight. */
    private final AtomicLong underWay = new AtomicLong();

    OwnWrites(GrowthGate gate) {
        this.gate = gate;
    }

    /** Sends one attempt of a write, or refuses it as retryable, as a leader would, if too many are in flight. */
    CompletableFuture<Reply> pace(Request request, State state, Supplier<CompletableFuture<Reply>> send) {
        long cost = WriteCost.of(request);
        HeapBudget tightest = cost == 0 ? null : gate.tightest(state);
        if (tightest == null) {
            return send.get();
        }
        boolean sent = false;
        try {
            if (underWay.getAndAdd(cost) >= tightest.roomBeside(cost, state)) {
                return CompletableFuture.failedFuture(Refusal.STARTING.exception());
            }
            CompletableFuture<Reply> reply = send.get();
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
