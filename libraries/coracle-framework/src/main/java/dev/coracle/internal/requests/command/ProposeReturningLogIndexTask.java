package dev.coracle.internal.requests.command;

import static dev.coracle.internal.foundation.bytes.WireFormat.REST;

import dev.coracle.Applied;
import dev.coracle.Codec;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.settings.CommandAppendPreconditions;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.LeaderTaskCodec;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.Check;
import org.jspecify.annotations.Nullable;

/** Replicates a command and also returns its log index. */
public record ProposeReturningLogIndexTask<R extends @Nullable Object>(
        byte[] data, CommandAppendPreconditions needed, Codec<R> results) implements LeaderTask<Applied<R>> {
    public static final Rpc<byte[], byte[]> RPC = Rpc.of(18, Role.CLIENT, Purpose.COMMAND, REST, REST);

    @Override
    public Rpc<?, ?> rpc() {
        return RPC;
    }

    @Override
    public boolean isBundled() {
        return true;
    }

    @Override
    public void write(ByteWriter out) {
        out.rest(data);
    }

    @Override
    @SuppressWarnings({"unchecked", "NullAway"}) // The cast is safe: the state machine's results have type R.
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<Applied<R>> reply) {
        if (ProposeTask.refusesEmpty(data, reply)) {
            return;
        }
        local.propose(data, needed, deadlineNanos, new Reply<@Nullable Object>() {
            @Override
            public void done(@Nullable Object result) {
                throw Check.unreachable("a command is an entry of the log");
            }

            @Override
            public void done(@Nullable Object result, long index) {
                reply.done(new Applied<>(index, (R) result));
            }

            @Override
            public void failed(Failure failure) {
                reply.failed(failure);
            }
        });
    }

    @Override
    public void writeResult(Applied<R> applied, ByteWriter out) {
        out.int64(applied.index());
        LeaderTaskCodec.writeResult(applied.result(), results, out);
    }

    @Override
    public Applied<R> readResult(ByteReader in, @Nullable CodecSchema written) throws MalformedException {
        return new Applied<>(in.int64("index"), LeaderTaskCodec.readResult(in, results, written));
    }
}
