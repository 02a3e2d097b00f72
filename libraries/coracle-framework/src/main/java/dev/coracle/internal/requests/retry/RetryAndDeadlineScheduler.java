package dev.coracle.internal.requests.retry;

import dev.coracle.internal.foundation.world.PooledWorker;
import dev.coracle.internal.foundation.world.World;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The timer for the retries and deadlines of a member's requests. Its tasks must not wait for the disk or the
 * application.
 *
 * <p>Each task runs exactly once, and runs early if the timer is closed, so that every request is completed. A task
 * must therefore not reschedule itself once the member has stopped.
 */
public final class RetryAndDeadlineScheduler implements AutoCloseable {
    private final World.Worker worker;

    /** The tasks that have not run yet. Also the lock for this set and for {@link #closed}. */
    private final Set<Runnable> pending = new LinkedHashSet<>();

    private boolean closed;

    public RetryAndDeadlineScheduler(World.Worker worker) {
        this.worker = worker;
    }

    /** Schedules a task that may run early, to share a wake-up with other groups. */
    public void scheduleWithin(Runnable task, long maxDelayNanos) {
        schedule(task, PooledWorker.alignedDelay(worker, maxDelayNanos));
    }

    public void schedule(Runnable task, long delayNanos) {
        Runnable once = new Runnable() {
            @Override
            public void run() {
                synchronized (pending) {
                    if (!pending.remove(this)) {
                        return;
                    }
                }
                task.run();
            }
        };
        synchronized (pending) {
            if (!closed) {
                pending.add(once);
                worker.schedule(once, delayNanos);
                return;
            }
        }
        task.run();
    }

    public boolean isClosed() {
        synchronized (pending) {
            return closed;
        }
    }

    @Override
    public void close() {
        worker.close();
        List<Runnable> remaining;
        synchronized (pending) {
            closed = true;
            remaining = List.copyOf(pending);
        }
        remaining.forEach(Runnable::run);
    }
}
