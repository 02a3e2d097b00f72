package dev.coracle.junit;

import dev.coracle.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;

/** The sum of all commands. */
final class Sum implements StateMachine<Long, Long> {
    private long value;

    long value() {
        return value;
    }

    @Override
    public Long apply(Long number) {
        value += number;
        return value;
    }

    @Override
    public PinnedState snapshot() {
        long pinned = value;
        return out -> new DataOutputStream(out).writeLong(pinned);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        value = new DataInputStream(in).readLong();
    }
}
