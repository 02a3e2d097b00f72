package dev.coracle.internal.effects.leader;

import dev.coracle.internal.effects.state.DeliveryReceipt;
import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.node.Reply;

/** Delivers the effects of an outbox to a publisher or to another group. */
interface BatchSender {
    /**
     * Sends a batch without blocking, and completes the reply once, on any thread. A successful reply must acknowledge
     * at least one effect, or the outbox must have been emptied.
     */
    void send(EffectState.Batch batch, Reply<DeliveryReceipt> reply);
}
