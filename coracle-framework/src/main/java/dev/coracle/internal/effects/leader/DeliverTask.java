package dev.coracle.internal.effects.leader;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.effects.state.Receipt;
import dev.coracle.internal.request.LeaderTask;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.Reply;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Delivers messages to a group's leader, which responds with the last message that it has received from their sender.
 *
 * @param intake performs the task on the leader; null in the sender, whose route always encodes the task
 */
public record DeliverTask(MessageBatch delivery, @Nullable MessageIntake<?> intake) implements LeaderTask<Receipt> {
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
    public void perform(TaskContext local, long deadlineNanos, Reply<Receipt> reply) {
        Objects.requireNonNull(intake).take(delivery, deadlineNanos, reply);
    }

    @Override
    public void writeResult(Receipt receipt, ByteWriter out) {
        receipt.write(out);
    }

    @Override
    public Receipt readResult(ByteReader in) throws MalformedException {
        return Receipt.read(in);
    }
}
