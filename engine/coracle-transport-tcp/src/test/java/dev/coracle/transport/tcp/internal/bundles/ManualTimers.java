package dev.coracle.transport.tcp.internal.bundles;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Timers whose time passes only when a test says so. */
final class ManualTimers implements ConnectionScheduler {
    private record Task(long dueNanos, Runnable action) {}

    private final List<Task> tasks = new ArrayList<>();
    private long nowNanos;

    /** Lets time pass, and runs the tasks that become due. */
    void pass(long nanos) {
        long endNanos = nowNanos + nanos;
        while (true) {
            Task next =
                    tasks.stream().min(Comparator.comparingLong(Task::dueNanos)).orElse(null);
            if (next == null || next.dueNanos > endNanos) {
                nowNanos = endNanos;
                return;
            }
            tasks.remove(next);
            nowNanos = next.dueNanos;
            next.action.run();
        }
    }

    @Override
    public long nanoTime() {
        return nowNanos;
    }

    @Override
    public void execute(Runnable task) {
        schedule(task, 0);
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        tasks.add(new Task(nowNanos + delayNanos, task));
    }

    @Override
    public boolean isClosing() {
        return false;
    }
}
