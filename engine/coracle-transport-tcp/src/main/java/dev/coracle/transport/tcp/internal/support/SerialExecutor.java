package dev.coracle.transport.tcp.internal.support;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks one at a time, in submission order, on the threads of another executor. If that executor is direct, a task
 * that is submitted while another one runs is left to the running thread, so no thread blocks and no task is nested.
 */
public final class SerialExecutor implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);

    /** A task that has been scheduled. */
    public interface Timer {
        /** Prevents the task from starting, even if it is already queued. */
        void cancel();
    }

    private final Executor threads;
    private final Consumer<Throwable> onFailure;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /** The number of queued or running tasks. */
    private final AtomicInteger pending = new AtomicInteger();

    public SerialExecutor(Executor threads) {
        this(threads, failure -> LOG.error("a task failed", failure));
    }

    /** Creates an executor that passes whatever a task throws to {@code onFailure}, before it runs the next task. */
    public SerialExecutor(Executor threads, Consumer<Throwable> onFailure) {
        this.threads = threads;
        this.onFailure = onFailure;
    }

    /** Submits a task after a delay. */
    public Timer schedule(Runnable task, long delay, TimeUnit unit, SingleThreadScheduler scheduler) {
        AtomicBoolean canceled = new AtomicBoolean();
        Runnable unlessCanceled = () -> {
            if (!canceled.get()) {
                task.run();
            }
        };
        Future<?> due = scheduler.schedule(() -> execute(unlessCanceled), delay, unit);
        return () -> {
            canceled.set(true);
            due.cancel(false);
        };
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        if (pending.getAndIncrement() == 0) {
            try {
                threads.execute(this::runAll);
            } catch (RejectedExecutionException e) {
                // The executor rejects tasks because the transport is closing. Run the queued tasks on this thread
                // instead, because they may have resources to release.
                runAll();
            }
        }
    }

    private void runAll() {
        do {
            Runnable task = tasks.remove();
            try {
                task.run();
            } catch (Throwable e) {
                report(e);
            }
        } while (pending.decrementAndGet() > 0);
    }

    private void report(Throwable failure) {
        try {
            onFailure.accept(failure);
        } catch (RuntimeException | Error e) {
            // If this exception escaped, no further task would ever run.
            LOG.error("the recovery from a failed task failed too", e);
        }
    }
}
