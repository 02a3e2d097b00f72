package dev.coracle.internal.effects.leader;

import dev.coracle.internal.effects.state.EffectState;
import dev.coracle.internal.effects.state.Receipt;
import dev.coracle.node.Reply;

/** Takes the effects of an outbox to their receiver. */
interface BatchSender {
    /** Does not block, and replies once, on any thread. A success must cover at least one effect, or empty the outbox. */
    void send(EffectState.Batch batch, Reply<Receipt> reply);
}
