package dev.coracle.internal.foundation.world;

import dev.coracle.node.Clock;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/** A worker's tasks, ordered by due time. Taking or repeating a task allocates no memory. Not thread-safe. */
final class ScheduledTaskQueue {
    /** Longer delays are capped at this value, so that time differences cannot overflow. */
    static final long FOREVER_NANOS = Long.MAX_VALUE / 4;

    private static final class Task implements Comparable<Task> {
        final Runnable action;

        /** The interval at which the task repeats, or 0 if it runs once. */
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

    private final Clock clock;
    private final PriorityQueue<Task> tasks = new PriorityQueue<>();
    private long lastNumber;
    private boolean closed;

    /** The time at which the queue was closed. Tasks that were due by then still run. */
    private long closedNanos;

    ScheduledTaskQueue(Clock clock) {
        this.clock = clock;
    }

    /**
     * Adds a task unless the queue is closed, and returns whether it is now the first task.
     *
     * @param periodNanos the interval at which the task repeats, or 0 if it runs once
     */
    boolean add(Runnable action, long delayNanos, long periodNanos) {
        if (closed) {
            return false;
        }
        Task task = new Task(action, periodNanos);
        enqueue(task, delayNanos);
        return task.equals(tasks.peek());
    }

    private void enqueue(Task task, long delayNanos) {
        task.dueNanos = clock.nanoTime() + Math.max(0, Math.min(delayNanos, FOREVER_NANOS));
        task.number = ++lastNumber;
        tasks.add(task);
    }

    /**
     * Removes and returns the first task if it is due, and otherwise returns null. If the queue is closed and no task
     * is due, all remaining tasks are discarded.
     */
    @Nullable
    Runnable takeDue() {
        Task first = tasks.peek();
        if (first == null || first.dueNanos - (closed ? closedNanos : clock.nanoTime()) > 0) {
            if (closed) {
                tasks.clear();
            }
            return null;
        }
        tasks.remove();
        if (first.periodNanos > 0 && !closed) {
            // Re-adding the periodic task allocates no memory, because removing it has just freed a slot in the queue.
            enqueue(first, first.periodNanos);
        }
        return first.action;
    }

    /** Returns the time until the first task is due, or {@code Long.MAX_VALUE} if there is none. */
    long waitNanos() {
        Task first = tasks.peek();
        return first == null ? Long.MAX_VALUE : Math.max(0, first.dueNanos - clock.nanoTime());
    }

    boolean isClosed() {
        return closed;
    }

    void close() {
        if (!closed) {
            closed = true;
            closedNanos = clock.nanoTime();
        }
    }
}
