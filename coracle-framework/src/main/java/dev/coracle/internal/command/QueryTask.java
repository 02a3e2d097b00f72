package dev.coracle.internal.command;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.request.LeaderTask;
import dev.coracle.internal.request.TaskCodec;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs a query on the leader's state machine.
 *
 * @param query the encoded query, which is not written to the log
 * @param machine evaluates the query on the leader
 */
public record QueryTask<R extends @Nullable Object>(byte[] query, Codec<R> results, Function<byte[], R> machine)
        implements LeaderTask<R> {
    @Override
    public int kind() {
        return CallKind.QUERY;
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
    public boolean isReadOnly() {
        return true;
    }

    @Override
    public void write(ByteWriter out) {
        out.rest(query);
    }

    @Override
    public void perform(TaskContext local, long deadlineNanos, Reply<R> reply) {
        local.node().read(deadlineNanos, Replies.onDone(reply, index -> {
            R result;
            try {
                result = ApplicationCode.call(machine, query);
            } catch (ApplicationCode.FailedException e) {
                reply.failed(Replies.failure(
                        Failure.Kind.COMMAND_REFUSED,
                        e.thrown() instanceof CommandRefusedException refusal
                                ? refusal.getMessage()
                                : "the query threw: " + e.getMessage()));
                return;
            }
            reply.done(result);
        }));
    }

    @Override
    public void writeResult(R result, ByteWriter out) {
        TaskCodec.writeResult(result, results, out);
    }

    @Override
    public R readResult(ByteReader in) throws MalformedException {
        return TaskCodec.readResult(in, results);
    }
}
