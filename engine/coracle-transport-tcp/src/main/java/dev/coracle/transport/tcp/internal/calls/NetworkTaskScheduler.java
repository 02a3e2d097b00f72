package dev.coracle.transport.tcp.internal.calls;

import dev.coracle.transport.tcp.internal.bundles.ConnectionScheduler;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;

/**
 * Provides the clock and the timers for request batching, and runs their tasks on the transport's pool for non-blocking
 * work.
 */
record NetworkTaskScheduler(NetworkThreads threads) implements ConnectionScheduler {
    @Override
    public long nanoTime() {
        return NetworkThreads.nanoTime();
    }

    @Override
    public void execute(Runnable task) {
        threads.control.execute(task);
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        var unused = threads.atDeadline(delayNanos, task);
    }

    @Override
    public boolean isClosing() {
        return threads.control.isShutdown();
    }
}
