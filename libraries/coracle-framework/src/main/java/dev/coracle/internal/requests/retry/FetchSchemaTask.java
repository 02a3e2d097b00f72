package dev.coracle.internal.requests.retry;

import static dev.coracle.internal.foundation.bytes.WireFormat.REST;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/**
 * Asks the leader for the schema of all its codecs. The request is a {@link FetchResultSchemaTask} with one more byte.
 * Older releases ignore that byte, and respond with the schema of their results only.
 *
 * @param own the leader's schema; ignored on the requesting side
 */
public record FetchSchemaTask(WriterSchema own) implements LeaderTask<WriterSchema> {
    /** Returns the schema of the leader's results, or of all its codecs if the request is not empty. */
    public static final Rpc<byte[], byte[]> RPC =
            Rpc.of(24, Role.CLIENT, Purpose.PRECONDITION, REST, REST).retried(Rpc.Retry.ON_TIMEOUT);

    public static final FetchSchemaTask REQUEST = new FetchSchemaTask(WriterSchema.UNKNOWN);

    @Override
    public Rpc<?, ?> rpc() {
        return RPC;
    }

    @Override
    public boolean isReadOnly() {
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
    public WriterSchema readResult(ByteReader in, @Nullable CodecSchema written) {
        return WriterSchema.decodeOrUnknown(in.rest());
    }
}
