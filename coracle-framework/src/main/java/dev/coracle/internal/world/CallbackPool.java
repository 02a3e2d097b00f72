package dev.coracle.internal.world;

import dev.coracle.World;
import dev.coracle.node.transport.DaemonThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The daemon threads that run the callbacks of futures in production. A small fork-join pool does the work, since it
 * needs few wake-ups. While callbacks block all its threads, spare threads take over, so slow callbacks delay others by
 * only about {@link #CHECK_NANOS}. All of them end when they are idle, so that the class loader can be collected.
 */
final class CallbackPool implements Executor {
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int MAX_SPARE_THREADS = 256;

    private final Pool pool;
    private final World.Worker watcher;
    private final Executor spare = new ThreadPoolExecutor(
            0,
            MAX_SPARE_THREADS,
            10,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            DaemonThreads.shared("coracle-callback-spare"));

    /** Whether a check is scheduled. One follows every task that enters the pool. */
    private final AtomicBoolean checkScheduled = new AtomicBoolean();

    /** Set when a check finds tasks waiting, and cleared as soon as a thread of the pool is free. */
    private volatile boolean blocked;

    private static final class Pool extends ForkJoinPool {
        /** The most that a fork-join pool allows, and its default. */
        private static final int MAX_THREADS = 0x7fff;

        Pool(int threads) {
            // Idle threads end one after the other, each after this time.
            super(threads, Pool::newThread, null, true, 0, MAX_THREADS, 1, null, 1, TimeUnit.SECONDS);
        }

        /** A fork-join thread always inherits its creator's thread-local values, so a thread without any creates it. */
        private static @Nullable ForkJoinWorkerThread newThread(ForkJoinPool pool) {
            AtomicReference<@Nullable ForkJoinWorkerThread> created = new AtomicReference<>();
            Semaphore done = new Semaphore(0);
            Runnable create = () -> {
                try {
                    ForkJoinWorkerThread thread = defaultForkJoinWorkerThreadFactory.newThread(pool);
                    thread.setName("coracle-callback");
                    created.set(thread);
                } finally {
                    done.release();
                }
            };
            DaemonThreads.shared("coracle-callback-starter").newThread(create).start();
            done.acquireUninterruptibly();
            return created.get();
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
