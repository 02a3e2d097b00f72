package dev.coracle.transport.tcp.internal.support;

import dev.coracle.node.transport.DaemonThreadFactory;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** A timer with one daemon thread. After shutdown it discards all tasks, scheduled or new. */
public final class SingleThreadScheduler extends ScheduledThreadPoolExecutor {
    public SingleThreadScheduler(String name) {
        super(1, DaemonThreadFactory.named(name), new DiscardPolicy());
        setRemoveOnCancelPolicy(true);
        setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        setContinueExistingPeriodicTasksAfterShutdownPolicy(false);
    }

    /** Runs a task after a delay. The task must not throw, because the exception would be lost. */
    public void later(Runnable task, long delayMillis) {
        ScheduledFuture<?> unused = schedule(task, delayMillis);
    }

    /** Runs a task after a delay, as {@link #later} does, and returns a future with which the task can be canceled. */
    public ScheduledFuture<?> schedule(Runnable task, long delayMillis) {
        return schedule(task, delayMillis, TimeUnit.MILLISECONDS);
    }
}
