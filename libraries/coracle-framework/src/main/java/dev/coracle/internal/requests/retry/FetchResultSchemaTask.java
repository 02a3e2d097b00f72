package dev.coracle.internal.requests.retry;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.records.LenientResultDecoder;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/**
 * Asks the leader for the schema of its result type.
 *
 * @param results the leader's result codec; ignored on the requesting side
 */
public record FetchResultSchemaTask(Codec<?> results) implements LeaderTask<CodecSchema> {
    @Override
    public Rpc<?, ?> rpc() {
        return FetchSchemaTask.RPC;
    }

    @Override
    public void write(ByteWriter out) {}

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<CodecSchema> reply) {
        reply.done(LenientResultDecoder.shapeOf(results));
    }

    @Override
    public void writeResult(CodecSchema shape, ByteWriter out) {
        out.rest(shape.encode());
    }

    @Override
    public CodecSchema readResult(ByteReader in, @Nullable CodecSchema written) {
        return CodecSchema.decode(in.rest());
    }
}
