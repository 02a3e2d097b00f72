package dev.coracle.internal.command;

import dev.coracle.Codec;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.records.CodecSchema;
import dev.coracle.internal.request.LeaderTask;
import dev.coracle.internal.request.LeaderTaskCodec;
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
    default R readResult(ByteReader in) throws MalformedException {
        return readResult(in, null);
    }

    @Override
    default R readResult(ByteReader in, @Nullable CodecSchema written) throws MalformedException {
        return LeaderTaskCodec.readResult(in, results(), written);
    }
}
