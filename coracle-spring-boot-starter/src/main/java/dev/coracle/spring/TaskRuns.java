package dev.coracle.spring;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Counts the tasks that have a ShedLock lock, or are taking or releasing one, so that a shutdown can wait for them. */
final class TaskRuns {
    /** Guarded by this, like the fields below. */
    private long runs;

    /** Those of the runs whose release has begun. The request timeout ends each. */
    private long releases;

    private boolean closed;

    /** Counts a run, unless this is closed. */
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

    /** Makes the request that releases a lock. */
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

    /** Admits no further run. Waits up to a time for the others, and then for the releases under way. Returns how many are left. */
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
