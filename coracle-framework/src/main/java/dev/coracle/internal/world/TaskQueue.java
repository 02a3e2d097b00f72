package dev.coracle.internal.world;

import dev.coracle.node.Clock;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/** A worker's tasks, in the order in which they are due. Taking or repeating one allocates nothing. Not thread-safe. */
final class TaskQueue {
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

    private final Clock clock;
    private final PriorityQueue<Task> tasks = new PriorityQueue<>();
    private long lastNumber;
    private boolean closed;

    /** The tasks that were due at this time still run after the close. */
    private long closedNanos;

    TaskQueue(Clock clock) {
        this.clock = clock;
    }

    /**
     * Adds a task unless the queue is closed, and tells whether it is now the first.
     *
     * @param periodNanos 0 for a task that runs once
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

    /** Takes the first task if it is due. A closed queue drops the others when none is. */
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
            // The queue need not grow, since the task has just left it.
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
