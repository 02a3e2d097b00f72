package dev.coracle.examples.counter;

import dev.coracle.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;

/** A replicated counter. Each command adds a number, and returns the new sum. */
public final class Counter implements StateMachine<Long, Long> {
    private long value;

    /** Creates a counter with the value 0. */
    public Counter() {}

    /** Returns the sum of all applied numbers. */
    public long value() {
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
