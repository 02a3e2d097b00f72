package dev.coracle.metrics;

import dev.coracle.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;

/** The sum of all commands. */
final class Sum implements StateMachine<Long, Long> {
    /** Whoever holds its lock keeps commands waiting. */
    final Object gate = new Object();

    private long sum;

    @Override
    public Long apply(Long summand) {
        synchronized (gate) {
            sum += summand;
            return sum;
        }
    }

    @Override
    public PinnedState snapshot() {
        long pinned = sum;
        return out -> new DataOutputStream(out).writeLong(pinned);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        sum = new DataInputStream(in).readLong();
    }
}
