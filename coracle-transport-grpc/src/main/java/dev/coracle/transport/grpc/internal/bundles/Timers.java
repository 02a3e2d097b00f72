package dev.coracle.transport.grpc.internal.bundles;

import java.util.concurrent.Executor;

/** The clock of a connection, and the threads on which it runs short tasks that never block. */
public interface Timers extends Executor {
    long nanoTime();

    /** Runs a task after a delay, or earlier if the transport closes. */
    void schedule(Runnable task, long delayNanos);

    /** Whether the transport is closing. Tasks that are scheduled from then on may never run. */
    boolean isClosing();
}
