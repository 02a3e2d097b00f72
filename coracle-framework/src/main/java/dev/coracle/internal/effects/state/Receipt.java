package dev.coracle.internal.effects.state;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;

/**
 * A receiver's confirmation of all effects up to and including an ID.
 *
 * @param mark the {@linkplain Marks backup mark} of a receiving group; 0 for a publisher
 */
public record Receipt(EffectId last, long mark) {
    public static final Receipt NONE = new Receipt(EffectId.NONE, 0);

    public ByteWriter write(ByteWriter out) {
        return Item.writeId(last, out).int64(mark);
    }

    public static Receipt read(ByteReader in) throws MalformedException {
        return new Receipt(Item.readId(in), in.int64("mark"));
    }
}
