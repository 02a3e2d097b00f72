package dev.coracle.benchmarks;

import dev.coracle.QueryableStateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** A minimal state machine that counts its commands and returns null for queries. */
public final class CountingStateMachine implements QueryableStateMachine<byte[], @Nullable Void> {
    private long count;

    /** Creates a state machine whose count of applied commands is 0. */
    public CountingStateMachine() {}

    /** Returns the number of commands that were applied. */
    long count() {
        return count;
    }

    @Override
    @SuppressWarnings("NullAway") // NullAway wrongly reports the null result as an error.
    public @Nullable Void apply(byte[] command) {
        count++;
        return null;
    }

    @Override
    @SuppressWarnings("NullAway") // NullAway wrongly reports the null result as an error.
    public @Nullable Void query(byte[] query) {
        return null;
    }

    @Override
    public PinnedState snapshot() {
        long pinned = count;
        return out -> {
            DataOutputStream data = new DataOutputStream(out);
            data.writeLong(pinned);
            data.flush();
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        count = new DataInputStream(in).readLong();
    }
}
