package dev.coracle.internal.request;

import dev.coracle.node.transport.Burst;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Runs one group's codecs and checks away from the threads of the network, which all groups share. It takes one thread at most,
 * however long they block. The limits on open requests bound its length. Thread-safe.
 */
public final class ApplicationQueue {
    /** How long a task may block before those behind it are abandoned. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** After so many tasks, other groups get the thread. */
    private static final int TASKS_PER_TURN = 256;

    public static final String BLOCKED =
            "the group's codec or command check has not returned for a second; they must not block";

    /** Either {@link #run} or {@link #abandon} is called, once. */
    public interface Task {
        void run();

        void abandon();

        /** Whether the task is to be abandoned because its deadline has passed. Checked once a second while it waits. */
        default boolean isOverdue() {
            return false;
        }
    }

    private final Executor executor;
    private final RequestTimer timer;
    private final Queue<Task> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean draining = new AtomicBoolean();
    private final AtomicBoolean watched = new AtomicBoolean();
    private final Burst.Flush start = this::start;

    /** The task that runs, or null. */
    private volatile @Nullable Task running;

    public ApplicationQueue(Executor executor, RequestTimer timer) {
        this.executor = executor;
        this.timer = timer;
    }

    public void add(Task task) {
        tasks.add(task);
        watch();
        if (!draining.get() && !Burst.defer(start)) {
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
            // The next task or check tries again.
            draining.set(false);
        }
    }

    private void drain() {
        try {
            Burst.run(TASKS_PER_TURN, this::runTasks);
        } finally {
            running = null;
            draining.set(false);
            start();
        }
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
