package dev.coracle.transport.tcp.internal.bundles;

import java.util.concurrent.Executor;

/**
 * Provides a connection with the current time, and with an executor for immediate and delayed tasks. The tasks must be
 * short and must never block.
 */
public interface ConnectionScheduler extends Executor {
    long nanoTime();

    /** Runs a task after a delay, or earlier if the transport closes. */
    void schedule(Runnable task, long delayNanos);

    /** Whether the transport is closing. Tasks that are scheduled from then on may never run. */
    boolean isClosing();
}
