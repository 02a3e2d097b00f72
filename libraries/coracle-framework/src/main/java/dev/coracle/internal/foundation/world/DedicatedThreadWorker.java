package dev.coracle.internal.foundation.world;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.node.text.LogText;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A single-threaded worker that keeps running when the heap is full. It allocates no memory to wait, to take a task, or
 * to reschedule a periodic task. A {@code ScheduledThreadPoolExecutor} is not used because its thread can run out of
 * memory while waiting, which stalls its tasks until another one is added.
 */
final class DedicatedThreadWorker implements World.Worker {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final ThreadFactory threads;
    private final long idleNanos;
    private final Consumer<Throwable> onError;

    /**
     * The pending tasks. Guarded by {@code this}, like the fields below. Invariant: while there are tasks, there is a
     * thread.
     */
    private final ScheduledTaskQueue tasks = new ScheduledTaskQueue(System::nanoTime);

    private @Nullable Thread thread;
    private long lastDueNanos = System.nanoTime();

    /**
     * Creates a worker, which starts its thread on demand.
     *
     * @param idleNanos the idle time after which the thread ends
     */
    DedicatedThreadWorker(ThreadFactory threads, long idleNanos, Consumer<Throwable> onError) {
        this.threads = threads;
        this.idleNanos = idleNanos;
        this.onError = onError;
    }

    @Override
    public void execute(Runnable task) {
        schedule(task, 0);
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        add(task, delayNanos, 0);
    }

    @Override
    public void repeat(Runnable task, long periodNanos) {
        add(task, periodNanos, periodNanos);
    }

    private synchronized void add(Runnable task, long delayNanos, long periodNanos) {
        if (tasks.isClosed()) {
            return;
        }
        if (thread == null) {
            Thread started = threads.newThread(this::work);
            started.start();
            thread = started;
        }
        if (tasks.add(task, delayNanos, periodNanos)) {
            LockSupport.unpark(thread);
        }
    }

    private void work() {
        boolean goesOn = true;
        while (goesOn) {
            try {
                goesOn = runOrWait();
            } catch (Throwable thrown) {
                report(onError, thrown);
            }
        }
    }

    /** Runs the next due task, or waits for one. Returns false if the thread should end. */
    private boolean runOrWait() {
        // Clear the interrupt flag, which the previous task may have left set. It would make every wait return
        // immediately.
        Thread.interrupted();
        Runnable due;
        long waitNanos;
        synchronized (this) {
            due = tasks.takeDue();
            long nowNanos = System.nanoTime();
            if (due != null) {
                lastDueNanos = nowNanos;
            }
            waitNanos = tasks.waitNanos();
            if (due == null && waitNanos == Long.MAX_VALUE) {
                waitNanos = lastDueNanos + idleNanos - nowNanos;
                if (tasks.isClosed() || waitNanos <= 0) {
                    thread = null;
                    return false;
                }
            }
        }
        if (due == null) {
            LockSupport.parkNanos(this, waitNanos);
        } else {
            due.run();
        }
        return true;
    }

    /** Returns an error handler that only logs. */
    static Consumer<Throwable> logging(String name) {
        return thrown -> LOG.error("a task of {} failed", name, LogText.loggable(thrown));
    }

    static void report(Consumer<Throwable> onError, Throwable thrown) {
        try {
            onError.accept(thrown);
        } catch (Throwable unreported) {
            // Ignore the failure: reporting needs memory too, and the other tasks must still run.
        }
    }

    @Override
    public synchronized void close() {
        tasks.close();
        LockSupport.unpark(thread);
    }
}
