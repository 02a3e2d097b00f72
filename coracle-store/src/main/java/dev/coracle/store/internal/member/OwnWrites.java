package dev.coracle.store.internal.member;

import dev.coracle.store.internal.client.Refusal;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.State;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Bounds the writes that this member's own process has under way. A follower's {@link GrowthGate} lets them pass, yet their copies
 * take its heap, and no gate sees them again if it is elected while they wait. Thread-safe.
 */
final class OwnWrites {
    private final GrowthGate gate;

    /** The {@link WriteCost} of the tries that have not ended. */
    private final AtomicLong underWay = new AtomicLong();

    OwnWrites(GrowthGate gate) {
        this.gate = gate;
    }

    /** Makes a try, or holds it back as a leader does. */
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
