package dev.coracle.internal.state.effects;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;

/**
 * A receiver's confirmation that it has received all events or messages up to and including the ID {@code last}.
 *
 * @param mark the highest {@linkplain BackupCutoffCalculator backup number} that the receiving group has seen; 0 if the
 *     receiver is an event publisher rather than a group
 */
public record DeliveryReceipt(EffectId last, long mark) {
    public static final DeliveryReceipt NONE = new DeliveryReceipt(EffectId.NONE, 0);

    public ByteWriter write(ByteWriter out) {
        return PendingEffect.writeId(last, out).int64(mark);
    }

    public static DeliveryReceipt read(ByteReader in) throws MalformedException {
        return new DeliveryReceipt(PendingEffect.readId(in), in.int64("mark"));
    }
}
