package dev.coracle.node.internal.pool;

import dev.coracle.node.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A pool for agents that may block. It starts up to a base number of workers as soon as they are needed, and another
 * whenever an agent has been ready for 20 ms, up to a maximum. Workers beyond the base number end when they are idle.
 *
 * <p>The timekeeper is one further thread. It runs no agents, so it can fire timers and start workers while all workers
 * are blocked. It sleeps without a time limit while there is no timer and no agent waits.
 */
public final class GrowingPool extends AgentPool {
    private static final long GROW_AFTER_NANOS = 20_000_000;
    private static final long KEEP_ALIVE_NANOS = 5_000_000_000L;

    private final ThreadFactory threads;
    private final int baseThreads;
    private final int maxThreads;
    private final long keepAliveNanos;

    /** All workers, including one that is being started. Guarded by the lock, like the next two fields. */
    private final List<Worker> workers;

    /** The sleeping workers. The last is woken first, so that surplus workers stay idle long enough to end. */
    private final List<Worker> idle;

    /** The number of workers that were started or woken for a ready agent, and have not looked at the queue yet. */
    private int arriving;

    /** Whether the latest attempt to start a worker failed. Accessed only by the timekeeper. */
    private boolean startFailed;

    GrowingPool(
            ThreadFactory threads,
            Clock clock,
            int baseThreads,
            int maxThreads,
            long keepAliveNanos,
            long closeTimeoutNanos,
            Consumer<Throwable> onError) {
        super(threads, clock, maxThreads, closeTimeoutNanos, onError);
        if (baseThreads < 1 || maxThreads < baseThreads) {
            throw new IllegalArgumentException(
                    "baseThreads must be between 1 and maxThreads (" + maxThreads + "), but is " + baseThreads);
        }
        this.threads = threads;
        this.baseThreads = baseThreads;
        this.maxThreads = maxThreads;
        this.keepAliveNanos = keepAliveNanos;
        this.workers = new ArrayList<>(maxThreads);
        this.idle = new ArrayList<>(maxThreads);
    }

    /**
     * Starts a pool.
     *
     * @param onError called if the pool itself fails, and must not block; the pool goes on. If a worker cannot be
     *     started, the pool keeps trying, and reports only the first failure of a series.
     */
    public static GrowingPool start(
            ThreadFactory threads, Clock clock, int baseThreads, int maxThreads, Consumer<Throwable> onError) {
        GrowingPool pool = new GrowingPool(
                threads, clock, baseThreads, maxThreads, KEEP_ALIVE_NANOS, CLOSE_TIMEOUT_NANOS, onError);
        pool.timekeeper.start();
        return pool;
    }

    @Override
    boolean keepTime() {
        long now = clock.nanoTime();
        long sleepNanos;
        synchronized (lock) {
            sleepNanos = fireTimers(now);
            if (closed && first == null) {
                while (!idle.isEmpty()) {
                    wakeWorker();
                }
                return false;
            }
            if (first != null && mayGrow()) {
                sleepNanos = Math.min(sleepNanos, growthTime(first) - now);
            }
            if (sleepNanos > 0) {
                planSleep(now, sleepNanos);
            }
        }
        if (sleepNanos > 0) {
            sleep(sleepNanos);
        } else {
            startWorker(now);
        }
        return true;
    }

    private boolean mayGrow() {
        return arriving == 0 && workers.size() < maxThreads;
    }

    private long growthTime(Handle waiting) {
        return waiting.readyNanos + (workers.size() < baseThreads ? 0 : GROW_AFTER_NANOS);
    }

    private void startWorker(long now) {
        Worker worker = null;
        try {
            worker = new Worker(now);
            synchronized (lock) {
                workers.add(worker);
                arriving++;
            }
            worker.thread.start();
            startFailed = false;
        } catch (Throwable cause) {
            synchronized (lock) {
                if (worker != null && workers.remove(worker)) {
                    arriving--;
                }
                if (first != null) {
                    // This delays the next attempt.
                    first.readyNanos = now + RETRY_NANOS;
                }
            }
            if (!startFailed) {
                startFailed = true;
                report(onPoolError, cause);
            }
        }
    }

    @Override
    void dispatch() {
        if (idle.isEmpty()) {
            watchQueue();
        } else {
            wakeWorker();
        }
    }

    private void wakeWorker() {
        Worker worker = idle.remove(idle.size() - 1);
        worker.isIdle = false;
        worker.isArriving = true;
        arriving++;
        LockSupport.unpark(worker.thread);
    }

    /** Ensures that the timekeeper wakes in time to start a worker, or to end. */
    private void watchQueue() {
        if (first != null && mayGrow()) {
            wakeTimekeeperBy(growthTime(first));
        } else if (closed) {
            wakeTimekeeper();
        }
    }

    @Override
    boolean isOwnThread() {
        for (int i = 0; i < workers.size(); i++) {
            if (workers.get(i).thread.equals(Thread.currentThread())) {
                return true;
            }
        }
        return false;
    }

    @Override
    List<Thread> workerThreads() {
        return workers.stream().map(worker -> worker.thread).toList();
    }

    /** A thread that runs one ready agent after another. */
    private final class Worker {
        private final Thread thread;

        // Whether this worker is in the idle list, and whether it is counted as arriving. Guarded by the lock.
        private boolean isIdle;
        private boolean isArriving = true;

        // The agent that this worker has taken and not yet settled, and when it last had one. Only its thread uses
        // them.
        private @Nullable Handle taken;
        private long busyNanos;

        Worker(long now) {
            BooleanSupplier step = this::step;
            busyNanos = now;
            thread = threads.newThread(() -> repeat(step));
        }

        private boolean step() {
            long now = clock.nanoTime();
            long sleepNanos = FOREVER_NANOS;
            synchronized (lock) {
                if (isArriving) {
                    isArriving = false;
                    arriving--;
                }
                if (taken != null) {
                    settle(taken);
                    busyNanos = now;
                }
                taken = takeFirst();
                watchQueue();
                if (taken != null) {
                    setIdle(false);
                } else if (closed) {
                    setIdle(false);
                    return false;
                } else {
                    if (workers.size() > baseThreads) {
                        sleepNanos = busyNanos + keepAliveNanos - now;
                    }
                    setIdle(sleepNanos > 0);
                    if (!isIdle) {
                        workers.remove(this);
                        return false;
                    }
                }
            }
            if (taken == null) {
                sleep(sleepNanos);
            } else {
                taken.turn(false);
            }
            return true;
        }

        private void setIdle(boolean value) {
            if (value && !isIdle) {
                idle.add(this);
            } else if (!value && isIdle) {
                idle.remove(this);
            }
            isIdle = value;
        }
    }
}
