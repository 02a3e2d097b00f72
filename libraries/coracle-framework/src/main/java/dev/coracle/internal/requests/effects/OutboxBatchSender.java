package dev.coracle.internal.requests.effects;

import dev.coracle.internal.state.effects.DeliveryReceipt;
import dev.coracle.internal.state.effects.EffectState;
import dev.coracle.node.Reply;

/** Delivers the pending events or messages of an outbox to a publisher or to another group. */
interface OutboxBatchSender {
    /**
     * Sends a batch without blocking, and completes the reply once, on any thread. The reply may succeed only if it
     * acknowledges at least one item of the batch, or if the outbox has been emptied.
     */
    void send(EffectState.Batch batch, Reply<DeliveryReceipt> reply);
}
