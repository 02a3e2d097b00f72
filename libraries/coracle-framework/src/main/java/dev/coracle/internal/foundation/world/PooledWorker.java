package dev.coracle.internal.foundation.world;

import dev.coracle.node.Agent;
import dev.coracle.node.Clock;
import dev.coracle.node.host.SharedThreadPools;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** A worker that has no thread of its own. It runs its tasks one at a time on one of the host's shared thread pools. */
public final class PooledWorker implements World.Worker, Agent {
    private final String name;
    private final Clock clock;
    private final Consumer<Throwable> onError;

    /** The pending tasks. Guarded by itself. */
    private final ScheduledTaskQueue tasks;

    private volatile Runnable wakeUp = () -> {};
    private volatile LongConsumer wakeAfter = delayNanos -> {};
    private volatile Runnable leavePool = () -> {};

    private PooledWorker(String name, Clock clock, Consumer<Throwable> onError) {
        this.name = name;
        this.clock = clock;
        this.onError = onError;
        this.tasks = new ScheduledTaskQueue(clock);
    }

    static World.Worker start(
            SharedThreadPools pools,
            SharedThreadPools.Kind kind,
            String name,
            Clock clock,
            Consumer<Throwable> onError) {
        PooledWorker worker = new PooledWorker(name, clock, onError);
        SharedThreadPools.ScheduledAgent scheduled = pools.add(kind, worker, onError);
        worker.wakeAfter = scheduled::wakeAfter;
        worker.leavePool = scheduled::finish;
        return worker;
    }

    /**
     * Returns the delay for a task that may run early. On a pooled worker, it ends at the next multiple of
     * {@code maxDelayNanos}, so that one wake-up serves the tasks of all groups.
     */
    public static long alignedDelay(World.Worker worker, long maxDelayNanos) {
        long earlyNanos =
                worker instanceof PooledWorker pooled ? Math.floorMod(pooled.clock.nanoTime(), maxDelayNanos) : 0;
        return maxDelayNanos - earlyNanos;
    }

    @Override
    public void execute(Runnable task) {
        add(task, 0, 0);
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        add(task, delayNanos, 0);
    }

    @Override
    public void repeat(Runnable task, long periodNanos) {
        add(task, periodNanos, periodNanos);
    }

    private void add(Runnable task, long delayNanos, long periodNanos) {
        boolean first;
        synchronized (tasks) {
            first = tasks.add(task, delayNanos, periodNanos);
        }
        if (first && delayNanos > 0) {
            wakeAfter.accept(delayNanos);
        } else if (first) {
            wakeUp.run();
        }
    }

    @Override
    public int doWork(long nowNanos) {
        Runnable due;
        boolean closed;
        synchronized (tasks) {
            due = tasks.takeDue();
            closed = tasks.isClosed();
        }
        if (due == null) {
            if (closed) {
                leavePool.run();
            }
            return 0;
        }
        try {
            // Clear any interrupt that the previous task left behind.
            Thread.interrupted();
            due.run();
        } catch (Throwable thrown) {
            DedicatedThreadWorker.report(onError, thrown);
        }
        return 1;
    }

    @Override
    public long restNanos(long nowNanos) {
        synchronized (tasks) {
            return tasks.waitNanos();
        }
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public void onWork(Runnable newWakeUp) {
        wakeUp = newWakeUp;
    }

    @Override
    public void close() {
        synchronized (tasks) {
            tasks.close();
        }
        wakeUp.run();
    }
}
