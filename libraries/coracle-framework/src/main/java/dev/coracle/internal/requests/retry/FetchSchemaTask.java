package dev.coracle.internal.requests.retry;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.node.Reply;

/**
 * Asks the leader for the schema of all its codecs. The request is a {@link FetchResultSchemaTask} with one more byte.
 * Older releases ignore that byte, and respond with the schema of their results only.
 *
 * @param own the leader's schema; ignored on the requesting side
 */
public record FetchSchemaTask(WriterSchema own) implements LeaderTask<WriterSchema> {
    public static final FetchSchemaTask REQUEST = new FetchSchemaTask(WriterSchema.UNKNOWN);

    @Override
    public CallKind kind() {
        return CallKind.RESULT_SHAPE;
    }

    @Override
    public boolean isIdempotent() {
        return true;
    }

    @Override
    public boolean isReadOnly() {
        return true;
    }

    @Override
    public boolean hasTryTimeout() {
        return true;
    }

    @Override
    public void write(ByteWriter out) {
        out.bool(true);
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<WriterSchema> reply) {
        reply.done(own);
    }

    @Override
    public void writeResult(WriterSchema schema, ByteWriter out) {
        out.rest(schema.encode());
    }

    @Override
    public WriterSchema readResult(ByteReader in) {
        return WriterSchema.decodeOrUnknown(in.rest());
    }
}
