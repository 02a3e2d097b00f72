package dev.coracle.spring;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Counts the runs of scheduled tasks that are acquiring, holding or releasing a ShedLock lock, so that a shutdown can
 * wait for them.
 */
final class RunningTaskCounter {
    /**
     * The number of task runs that are acquiring, holding or releasing a lock. This field and the following ones are
     * guarded by {@code this}.
     */
    private long runs;

    /** The number of task runs whose unlock request is in flight. Each such request ends within the request timeout. */
    private long releases;

    private boolean closed;

    /** Registers a new run of a scheduled task and returns true, or returns false after {@link #close}. */
    synchronized boolean maybeBegin() {
        if (!closed) {
            runs++;
        }
        return !closed;
    }

    synchronized void end() {
        runs--;
        notifyAll();
    }

    /** Runs a request that releases a lock. {@code close} waits for the request while it is in progress. */
    void release(Runnable request) {
        synchronized (this) {
            releases++;
        }
        try {
            request.run();
        } finally {
            synchronized (this) {
                releases--;
                notifyAll();
            }
        }
    }

    /**
     * Refuses new task runs, and waits up to the given time for the active runs to end. Then waits for any unlock
     * requests that are still in flight. Returns the number of runs that are still active.
     */
    synchronized long close(Duration patience) throws InterruptedException {
        closed = true;
        long deadlineNanos = System.nanoTime() + patience.toNanos();
        for (long leftNanos = patience.toNanos();
                runs > 0 && leftNanos > 0;
                leftNanos = deadlineNanos - System.nanoTime()) {
            TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
        }
        while (releases > 0) {
            wait();
        }
        return runs;
    }
}
