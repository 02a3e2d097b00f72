package dev.coracle.internal.requests.effects;

import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.requests.retry.DeclaredTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.state.effects.DeliveryReceipt;
import dev.coracle.internal.state.effects.MessagePayload;
import dev.coracle.internal.state.effects.PendingEffect;
import dev.coracle.node.Reply;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A request that delivers messages from one group to the leader of another group. The leader's response identifies the
 * last message that its group has received from the sending group.
 *
 * @param intake handles the messages on the receiving leader. It is null on the sending side, where the request is only
 *     encoded and never executed
 */
public record DeliverMessagesTask(
        InterGroupMessageBatch delivery, @Nullable InterGroupMessageReceiver<?> intake)
        implements DeclaredTask<InterGroupMessageBatch, DeliveryReceipt> {
    public static final Rpc<InterGroupMessageBatch, DeliveryReceipt> RPC = Rpc.of(
                    81,
                    Role.MEMBER,
                    Purpose.COMMAND,
                    new WireFormat<>(InterGroupMessageBatch::write, InterGroupMessageBatch::read),
                    new WireFormat<>(DeliveryReceipt::write, DeliveryReceipt::read))
            .retried(Rpc.Retry.ON_TIMEOUT);

    @Override
    public Rpc<InterGroupMessageBatch, DeliveryReceipt> rpc() {
        return RPC;
    }

    @Override
    public InterGroupMessageBatch request() {
        return delivery;
    }

    @Override
    public boolean isBundled() {
        return true;
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<DeliveryReceipt> reply) {
        InterGroupMessageReceiver<?> receiver = Objects.requireNonNull(intake);
        List<PendingEffect> messages = delivery.messages();
        for (int i = 0; !local.schemas().isOpen() && i < messages.size(); i++) {
            byte[] command = commandOf(messages.get(i));
            if (command != null && local.schemas().blocks(command)) {
                // Take the messages before this one. The sender repeats the rest.
                InterGroupMessageBatch known = delivery.first(Math.max(1, i));
                Runnable take = () -> receiver.take(known, deadlineNanos, reply);
                if (i == 0) {
                    local.schemas().pass(command, deadlineNanos, reply, take);
                } else {
                    take.run();
                }
                return;
            }
        }
        receiver.take(delivery, deadlineNanos, reply);
    }

    private static byte @Nullable [] commandOf(PendingEffect item) {
        try {
            MessagePayload message = MessagePayload.decode(item.payload());
            return message.isReturn() ? null : message.body();
        } catch (MalformedException e) {
            // The receiver refuses the batch.
            return null;
        }
    }
}
