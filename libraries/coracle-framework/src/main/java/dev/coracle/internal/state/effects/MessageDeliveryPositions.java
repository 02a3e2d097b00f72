package dev.coracle.internal.state.effects;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import java.util.Map;
import java.util.TreeMap;

/**
 * The IDs of the last messages that a group has sent to and received from other groups. Comparing these IDs between
 * groups reveals lost messages.
 *
 * @param identity the random number that identifies the group as a sender, or 0 if it has none yet
 * @param delivered the ID of the last acknowledged message to each group, by group name
 * @param received the ID of the last message from each sender, by the number that identifies the sender
 */
public record MessageDeliveryPositions(long identity, Map<String, EffectId> delivered, Map<Long, EffectId> received) {
    public void write(ByteWriter out) {
        out.int64(identity).int32(delivered.size());
        delivered.forEach((group, id) -> PendingEffect.writeId(id, out.text(group)));
        out.int32(received.size());
        received.forEach((sender, id) -> PendingEffect.writeId(id, out.int64(sender)));
    }

    public static MessageDeliveryPositions read(ByteReader in) throws MalformedException {
        MessageDeliveryPositions read =
                new MessageDeliveryPositions(in.int64("identity"), new TreeMap<>(), new TreeMap<>());
        for (int left = in.count("delivered", 1); left > 0; left--) {
            read.delivered.put(in.text("group"), PendingEffect.readId(in));
        }
        for (int left = in.count("received", 1); left > 0; left--) {
            read.received.put(in.int64("sender"), PendingEffect.readId(in));
        }
        return read;
    }
}
