package dev.coracle.internal.requests.command;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.LeaderTaskCodec;
import org.jspecify.annotations.Nullable;

/**
 * A request that is sent to the leader and handled by its state machine. The result is encoded with the application's
 * codec.
 */
interface StateMachineRequest<R extends @Nullable Object> extends LeaderTask<R> {
    Codec<R> results();

    @Override
    default void writeResult(R result, ByteWriter out) {
        LeaderTaskCodec.writeResult(result, results(), out);
    }

    @Override
    default R readResult(ByteReader in, @Nullable CodecSchema written) throws MalformedException {
        return LeaderTaskCodec.readResult(in, results(), written);
    }
}
