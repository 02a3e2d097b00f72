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
 * Delivers messages to a group's leader, which responds with the last message that it has received from their sender.
 *
 * @param intake performs the task on the leader; null in the sender, whose route always encodes the task
 */
public record DeliverMessagesTask(
        InterGroupMessageBatch delivery, @Nullable IncomingMessageHandler<?> intake)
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
