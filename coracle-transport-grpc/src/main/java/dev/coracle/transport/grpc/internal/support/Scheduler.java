package dev.coracle.transport.grpc.internal.support;

import dev.coracle.node.transport.DaemonThreads;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** A timer with one daemon thread. After shutdown it discards all tasks, scheduled or new. */
public final class Scheduler extends ScheduledThreadPoolExecutor {
    public Scheduler(String name) {
        super(1, DaemonThreads.named(name), new DiscardPolicy());
        setRemoveOnCancelPolicy(true);
        setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        setContinueExistingPeriodicTasksAfterShutdownPolicy(false);
    }

    /** Runs a task a little later. It must not throw: nobody would notice. */
    public void later(Runnable task, long delayMillis) {
        ScheduledFuture<?> unused = schedule(task, delayMillis);
    }

    /** The same for one that may be cancelled. */
    public ScheduledFuture<?> schedule(Runnable task, long delayMillis) {
        return schedule(task, delayMillis, TimeUnit.MILLISECONDS);
    }
}
