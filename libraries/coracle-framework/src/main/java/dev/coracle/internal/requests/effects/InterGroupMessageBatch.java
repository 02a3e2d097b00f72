package dev.coracle.internal.requests.effects;

import dev.coracle.effects.EffectId;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.state.effects.PendingEffect;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive messages in transit from one group's leader to another group's leader.
 *
 * @param sender the ID of the sending group
 * @param predecessor the ID of the message that was sent directly before this batch; null if the recipient need not
 *     check for missing messages
 * @param fill the fraction of the sender's memory limit that is in use. A recipient whose memory is full accepts
 *     messages only if the sender's memory is at least as full
 * @param messages at least one message; only the IDs and payloads are transmitted
 * @param senderCluster the sender's cluster ID, which changes with a restore or a recovery
 * @param recipientCluster the recipient's cluster ID, according to the sender's catalogue of groups
 */
public record InterGroupMessageBatch(
        long sender,
        String senderName,
        long mark,
        @Nullable EffectId predecessor,
        double fill,
        List<PendingEffect> messages,
        long senderCluster,
        long recipientCluster) {
    private static final int MIN_MESSAGE_BYTES = 24;

    InterGroupMessageBatch first(int count) {
        return new InterGroupMessageBatch(
                sender,
                senderName,
                mark,
                predecessor,
                fill,
                messages.subList(0, count),
                senderCluster,
                recipientCluster);
    }

    void write(ByteWriter out) {
        out.int64(sender).text(senderName).int64(mark).bool(predecessor != null);
        if (predecessor != null) {
            PendingEffect.writeId(predecessor, out);
        }
        out.int64(Double.doubleToLongBits(fill)).int32(messages.size());
        messages.forEach(message -> PendingEffect.writeId(message.id(), out).bytes(message.payload()));
        out.int64(senderCluster).int64(recipientCluster);
    }

    public static InterGroupMessageBatch read(ByteReader in) throws MalformedException {
        long sender = in.int64("sender");
        String name = in.text("senderName");
        ByteReader.require(GroupNames.isGroup(name), "senderName", "must be the name of a group");
        long mark = in.int64("mark");
        EffectId predecessor = in.bool("hasPredecessor") ? PendingEffect.readId(in) : null;
        double fill = Double.longBitsToDouble(in.int64("fill"));
        List<PendingEffect> messages = new ArrayList<>();
        for (int left = in.count("messages", MIN_MESSAGE_BYTES); left > 0; left--) {
            messages.add(new PendingEffect(PendingEffect.readId(in), 0, "", in.bytes("message")));
        }
        ByteReader.require(!messages.isEmpty(), "messages", "there must be at least one");
        return new InterGroupMessageBatch(
                sender,
                name,
                mark,
                predecessor,
                fill,
                messages,
                in.int64("senderCluster"),
                in.int64("recipientCluster"));
    }
}
