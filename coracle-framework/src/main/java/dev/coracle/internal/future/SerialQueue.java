package dev.coracle.internal.future;

import dev.coracle.node.transport.Burst;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs one group's tasks in order on shared threads, of which it holds at most one. So application code that blocks in a task
 * delays only its own group. The owner bounds the queue, and removes the tasks that wait too long. Thread-safe.
 */
public final class SerialQueue<T extends Runnable> {
    private final Executor threads;
    private final Runnable drain = this::drain;
    private final Burst.Flush start = this::start;

    /** Guarded by this, like {@link #draining}. */
    private final ArrayDeque<T> tasks = new ArrayDeque<>();

    /** Whether a thread runs the tasks, or has been asked to. */
    private boolean draining;

    public SerialQueue(Executor threads) {
        this.threads = threads;
    }

    public void add(T task) {
        synchronized (this) {
            tasks.add(task);
            if (draining) {
                return;
            }
        }
        if (!Burst.defer(start)) {
            start();
        }
    }

    /** Takes the waiting tasks that meet a condition out of the queue, oldest first. */
    public synchronized List<T> removeIf(Predicate<? super T> condition) {
        List<T> removed = new ArrayList<>();
        tasks.removeIf(task -> condition.test(task) && removed.add(task));
        return removed;
    }

    private void start() {
        synchronized (this) {
            if (draining || tasks.isEmpty()) {
                return;
            }
            draining = true;
        }
        try {
            threads.execute(drain);
        } catch (RuntimeException | Error e) {
            // The next task tries again.
            endDraining();
            throw e;
        }
    }

    private void drain() {
        try {
            Burst.run(size(), this::runWaiting);
        } finally {
            endDraining();
            start();
        }
    }

    /** Leaves the tasks that arrive meanwhile to the next turn, so that a flooded group takes turns with the others. */
    private void runWaiting() {
        for (int left = size(); left > 0; left--) {
            T task = poll();
            if (task != null) {
                task.run();
            }
        }
    }

    /** The number of tasks that wait. */
    public synchronized int size() {
        return tasks.size();
    }

    private synchronized @Nullable T poll() {
        return tasks.poll();
    }

    private synchronized void endDraining() {
        draining = false;
    }
}
