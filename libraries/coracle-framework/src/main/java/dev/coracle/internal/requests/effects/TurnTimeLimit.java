package dev.coracle.internal.requests.effects;

import dev.coracle.node.Clock;
import java.util.concurrent.TimeUnit;

/**
 * Limits the time that a state machine spends on one batch of calls, since queries and other groups wait meanwhile.
 *
 * <p>The main limit counts CPU time. On a busy host, other threads often preempt the applier. Counting that time would
 * shrink the batches, and their additional rounds of replication would make the host even busier. Confined to the thread
 * that creates it.
 */
final class TurnTimeLimit {
    private static final long CPU_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long ELAPSED_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    final long beginNanos;
    private final Clock clock;
    private final long beginCpuNanos;

    /** The elapsed time before which no limit can be reached. It saves reading the CPU time, which is a system call. */
    private long earliestEndNanos = CPU_NANOS;

    TurnTimeLimit(Clock clock) {
        this.clock = clock;
        beginNanos = clock.nanoTime();
        beginCpuNanos = clock.threadCpuNanos();
    }

    long elapsedNanos() {
        return clock.nanoTime() - beginNanos;
    }

    boolean isReached() {
        long elapsedNanos = elapsedNanos();
        if (elapsedNanos < earliestEndNanos) {
            return false;
        }
        long cpuNanosLeft = CPU_NANOS - (clock.threadCpuNanos() - beginCpuNanos);
        earliestEndNanos = Math.min(ELAPSED_NANOS, elapsedNanos + cpuNanosLeft);
        return elapsedNanos >= earliestEndNanos;
    }
}
