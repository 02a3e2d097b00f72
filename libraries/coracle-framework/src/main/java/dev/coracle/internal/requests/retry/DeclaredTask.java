package dev.coracle.internal.requests.retry;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.requests.rpc.Rpc;
import org.jspecify.annotations.Nullable;

/** A task whose request and result are fully encoded by the formats of its RPC, without the application's codecs. */
public interface DeclaredTask<Q, T> extends LeaderTask<T> {
    @Override
    Rpc<Q, T> rpc();

    /** Returns the request to send, which by default is the task itself. */
    @SuppressWarnings("unchecked")
    default Q request() {
        return (Q) this;
    }

    @Override
    default void write(ByteWriter out) {
        rpc().request().write(request(), out);
    }

    @Override
    default void writeResult(T result, ByteWriter out) {
        rpc().response().write(result, out);
    }

    @Override
    default T readResult(ByteReader in, @Nullable CodecSchema written) throws MalformedException {
        return rpc().response().read(in);
    }
}
