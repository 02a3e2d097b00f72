package dev.coracle.internal.world;

import dev.coracle.World;
import java.util.PriorityQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A worker whose thread outlasts a full heap: it allocates nothing to wait, to take a task or to repeat one. The thread of a
 * {@code ScheduledThreadPoolExecutor} can die while it waits, and its tasks then stay queued until another one is added.
 */
final class RealWorker implements World.Worker {
    /** Longer delays count as this one, so that differences of times cannot overflow. */
    static final long FOREVER_NANOS = Long.MAX_VALUE / 4;

    private static final class Task implements Comparable<Task> {
        final Runnable action;

        /** 0 for a task that runs once. */
        final long periodNanos;

        long dueNanos;
        long number;

        Task(Runnable action, long periodNanos) {
            this.action = action;
            this.periodNanos = periodNanos;
        }

        @Override
        public int compareTo(Task other) {
            return Long.signum(dueNanos != other.dueNanos ? dueNanos - other.dueNanos : number - other.number);
        }
    }

    private final ThreadFactory threads;
    private final long idleNanos;
    private final Consumer<Throwable> onError;

    /** Guarded by this, like the fields below. Invariant: while there are tasks, there is a thread. */
    private final PriorityQueue<Task> tasks = new PriorityQueue<>();

    private @Nullable Thread thread;
    private long lastNumber;
    private long lastDueNanos = System.nanoTime();
    private boolean closed;

    /** The tasks that were due at this time still run after the close. */
    private long closedNanos;

    /** @param idleNanos how long after the last task was due the thread ends */
    RealWorker(ThreadFactory threads, long idleNanos, Consumer<Throwable> onError) {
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
        add(new Task(task, 0), delayNanos);
    }

    @Override
    public void repeat(Runnable task, long periodNanos) {
        add(new Task(task, periodNanos), periodNanos);
    }

    private synchronized void add(Task task, long delayNanos) {
        if (closed) {
            return;
        }
        if (thread == null) {
            Thread started = threads.newThread(this::work);
            started.start();
            thread = started;
        }
        enqueue(task, delayNanos);
        if (task.equals(tasks.peek())) {
            LockSupport.unpark(thread);
        }
    }

    private void enqueue(Task task, long delayNanos) {
        task.dueNanos = System.nanoTime() + Math.max(0, Math.min(delayNanos, FOREVER_NANOS));
        task.number = ++lastNumber;
        tasks.add(task);
    }

    private void work() {
        boolean goesOn = true;
        while (goesOn) {
            try {
                goesOn = runOrWait();
            } catch (Throwable thrown) {
                report(thrown);
            }
        }
    }

    /** Returns false if the thread is to end. */
    private boolean runOrWait() {
        // An interrupt that a task has left would disturb the next one, and end every wait at once.
        Thread.interrupted();
        Runnable due = null;
        long waitNanos;
        synchronized (this) {
            long nowNanos = closed ? closedNanos : System.nanoTime();
            Task first = tasks.peek();
            waitNanos = (first == null ? lastDueNanos + idleNanos : first.dueNanos) - nowNanos;
            if (first != null && waitNanos <= 0) {
                due = tasks.remove().action;
                lastDueNanos = first.dueNanos;
                if (first.periodNanos > 0 && !closed) {
                    // The queue need not grow, since the task has just left it.
                    enqueue(first, first.periodNanos);
                }
            } else if (closed || waitNanos <= 0) {
                tasks.clear();
                thread = null;
                return false;
            }
        }
        if (due == null) {
            LockSupport.parkNanos(this, waitNanos);
        } else {
            due.run();
        }
        return true;
    }

    private void report(Throwable thrown) {
        try {
            onError.accept(thrown);
        } catch (Throwable unreported) {
            // Reporting needs memory too, and the other tasks must still run.
        }
    }

    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            closedNanos = System.nanoTime();
            LockSupport.unpark(thread);
        }
    }
}
