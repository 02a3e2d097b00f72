package dev.coracle.internal.command;

import dev.coracle.Codec;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.request.LeaderTask;
import org.jspecify.annotations.Nullable;

/** A task that replicates an application command and returns the state machine's result. */
public abstract class CommandTask<R extends @Nullable Object> implements LeaderTask<R> {
    /** The command in its envelope. */
    public final byte[] data;

    final Codec<R> results;

    CommandTask(byte[] data, Codec<R> results) {
        this.data = data;
        this.results = results;
    }

    @Override
    public final boolean isBundled() {
        return true;
    }

    @Override
    public final void write(ByteWriter out) {
        out.rest(data);
    }

    @Override
    public final void writeResult(R result, ByteWriter out) {
        out.rest(results.encode(result));
    }

    @Override
    public final R readResult(ByteReader in) {
        return results.decode(in.rest());
    }
}
