package dev.coracle.internal.effects.leader;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.effects.state.DeliveryReceipt;
import dev.coracle.internal.request.LeaderTask;
import dev.coracle.internal.request.LeaderTaskContext;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.Reply;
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
        implements LeaderTask<DeliveryReceipt> {
    @Override
    public CallKind kind() {
        return CallKind.DELIVER;
    }

    @Override
    public boolean isIdempotent() {
        return true;
    }

    @Override
    public boolean hasTryTimeout() {
        return true;
    }

    @Override
    public boolean isBundled() {
        return true;
    }

    @Override
    public void write(ByteWriter out) {
        delivery.write(out);
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<DeliveryReceipt> reply) {
        Objects.requireNonNull(intake).take(delivery, deadlineNanos, reply);
    }

    @Override
    public void writeResult(DeliveryReceipt receipt, ByteWriter out) {
        receipt.write(out);
    }

    @Override
    public DeliveryReceipt readResult(ByteReader in) throws MalformedException {
        return DeliveryReceipt.read(in);
    }
}
