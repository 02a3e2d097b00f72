package dev.coracle.internal.world;

import dev.coracle.World;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The daemon threads that run the callbacks of futures in production. A small fork-join pool does the work, since it
 * needs few wake-ups. While callbacks block all its threads, spare threads take over, so slow callbacks delay others by
 * only about {@link #CHECK_NANOS}.
 */
final class CallbackPool implements Executor {
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int MAX_SPARE_THREADS = 256;

    private final Pool pool;
    private final World.Worker watcher;
    private final Executor spare =
            new ThreadPoolExecutor(0, MAX_SPARE_THREADS, 10, TimeUnit.SECONDS, new SynchronousQueue<>(), task -> {
                Thread thread = new Thread(task, "coracle-callback-spare");
                thread.setDaemon(true);
                return thread;
            });

    /** Whether a check is scheduled. One follows every task that enters the pool. */
    private final AtomicBoolean checkScheduled = new AtomicBoolean();

    /** Set when a check finds tasks waiting, and cleared as soon as a thread of the pool is free. */
    private volatile boolean blocked;

    private static final class Pool extends ForkJoinPool {
        Pool(int threads) {
            super(threads, Pool::newThread, null, true);
        }

        private static ForkJoinWorkerThread newThread(ForkJoinPool pool) {
            ForkJoinWorkerThread thread = defaultForkJoinWorkerThreadFactory.newThread(pool);
            thread.setName("coracle-callback");
            return thread;
        }

        List<ForkJoinTask<?>> drain() {
            List<ForkJoinTask<?>> waiting = new ArrayList<>();
            drainTasksTo(waiting);
            return waiting;
        }
    }

    CallbackPool(int threads, World.Worker watcher) {
        this.pool = new Pool(threads);
        this.watcher = watcher;
    }

    @Override
    public void execute(Runnable task) {
        if (!blocked || !maybeRunOnSpare(task)) {
            // The task of a CompletableFuture is a ForkJoinTask that never counts as done. Without a wrapper, a spare
            // thread that runs it would wait for that for ever.
            pool.execute(ForkJoinTask.adapt(task));
            scheduleCheck();
        }
    }

    private void scheduleCheck() {
        if (!checkScheduled.get() && checkScheduled.compareAndSet(false, true)) {
            watcher.schedule(this::check, CHECK_NANOS);
        }
    }

    private void check() {
        checkScheduled.set(false);
        List<ForkJoinTask<?>> waiting = pool.drain();
        if (waiting.isEmpty()) {
            return;
        }
        blocked = true;
        scheduleCheck();
        boolean spareAvailable = true;
        for (ForkJoinTask<?> task : waiting) {
            spareAvailable = spareAvailable && maybeRunOnSpare(task::quietlyInvoke);
            if (!spareAvailable) {
                pool.execute(task);
            }
        }
        if (spareAvailable) {
            pool.execute(this::probe);
        } else {
            blocked = false;
        }
    }

    /** Records that the pool has a free thread, unless the next check has moved this task to a spare one. */
    private void probe() {
        if (ForkJoinTask.inForkJoinPool()) {
            blocked = false;
        }
    }

    private boolean maybeRunOnSpare(Runnable task) {
        try {
            spare.execute(task);
            return true;
        } catch (RejectedExecutionException | OutOfMemoryError noThread) {
            return false;
        }
    }
}
