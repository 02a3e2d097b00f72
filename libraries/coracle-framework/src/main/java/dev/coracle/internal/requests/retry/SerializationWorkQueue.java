package dev.coracle.internal.requests.retry;

import dev.coracle.node.transport.FlushBatcher;
import java.util.Iterator;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A queue that runs the application's codecs and command checks for one group. This keeps application code off the
 * network threads, which all groups share. The queue uses at most one thread at a time, even if a task blocks. It needs
 * no capacity limit of its own, because the number of pending requests is limited. Thread-safe.
 */
public final class SerializationWorkQueue {
    /** How long a task may block before the tasks queued behind it are abandoned. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The number of tasks after which the queue yields its thread to other groups. */
    private static final int TASKS_PER_TURN = 256;

    public static final String BLOCKED =
            "the group's codec or command check has not returned for a second; they must not block";

    /** A queued task. The queue calls either {@link #run} or {@link #abandon}, exactly once. */
    public interface Task {
        void run();

        void abandon();

        /**
         * Returns whether the task's deadline has passed, in which case the queue abandons the task. Checked once a
         * second while the task is queued.
         */
        default boolean isOverdue() {
            return false;
        }
    }

    private final Executor executor;
    private final RetryAndDeadlineScheduler timer;
    private final Queue<Task> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean draining = new AtomicBoolean();
    private final AtomicBoolean watched = new AtomicBoolean();
    private final FlushBatcher.Flush start = this::start;

    /** The task that is currently running, or null. */
    private volatile @Nullable Task running;

    public SerializationWorkQueue(Executor executor, RetryAndDeadlineScheduler timer) {
        this.executor = executor;
        this.timer = timer;
    }

    public void add(Task task) {
        tasks.add(task);
        watch();
        if (!draining.get() && !FlushBatcher.defer(start)) {
            start();
        }
    }

    private void start() {
        if (tasks.isEmpty() || !draining.compareAndSet(false, true)) {
            return;
        }
        try {
            executor.execute(this::drain);
        } catch (RejectedExecutionException | OutOfMemoryError noThread) {
            // No thread is available. Draining is retried when the next task is added, or by the periodic check.
            draining.set(false);
        }
    }

    private void drain() {
        try {
            // A single task shares no flush, so it is not worth waking the batcher's timer.
            FlushBatcher.run(hasSeveralTasks() ? TASKS_PER_TURN : 1, this::runTasks);
        } finally {
            running = null;
            draining.set(false);
            start();
        }
    }

    private boolean hasSeveralTasks() {
        Iterator<Task> queued = tasks.iterator();
        if (queued.hasNext()) {
            queued.next();
        }
        return queued.hasNext();
    }

    private void runTasks() {
        for (int i = 0; i < TASKS_PER_TURN; i++) {
            Task task = tasks.poll();
            running = task;
            if (task == null) {
                return;
            }
            task.run();
        }
    }

    private void watch() {
        if (!watched.get() && !timer.isClosed() && watched.compareAndSet(false, true)) {
            Task seen = running;
            timer.schedule(() -> check(seen), PATIENCE_NANOS);
        }
    }

    private void check(@Nullable Task seen) {
        watched.set(false);
        if ((seen != null && seen.equals(running)) || timer.isClosed()) {
            for (Task task = tasks.poll(); task != null; task = tasks.poll()) {
                task.abandon();
            }
        }
        for (Task task : tasks.stream().filter(Task::isOverdue).toList()) {
            if (tasks.remove(task)) {
                task.abandon();
            }
        }
        if (!tasks.isEmpty()) {
            watch();
            start();
        }
    }
}
