package dev.coracle.internal.delivery;

import dev.coracle.internal.effect.EffectState;
import dev.coracle.internal.effect.Receipt;
import dev.coracle.node.Reply;

/** Takes the effects of an outbox to their receiver. */
interface Carrier {
    /** Does not block, and replies once, on any thread. A success must cover at least one effect, or empty the outbox. */
    void carry(EffectState.Batch batch, Reply<Receipt> reply);
}
