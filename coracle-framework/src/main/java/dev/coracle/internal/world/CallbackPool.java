package dev.coracle.internal.world;

import dev.coracle.World;
import dev.coracle.node.transport.DaemonThreads;
import java.util.ArrayList;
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
    private final Executor spare;

    /** The tasks that a check has taken from the pool. Each stays until it is passed on, in case memory runs out. Confined to the watcher. */
    private final ArrayList<@Nullable ForkJoinTask<?>> waiting = new ArrayList<>();

    /** Whether a check is scheduled. One follows every task that enters the pool. */
    private final AtomicBoolean checkScheduled = new AtomicBoolean();

    /** Set when a check finds tasks waiting, and cleared as soon as a thread of the pool is free. */
    private volatile boolean blocked;

    private static final class Pool extends ForkJoinPool {
        /** The most that a fork-join pool allows, and its default. */
        private static final int MAX_THREADS = 0x7fff;

        Pool(String name, int threads) {
            // Idle threads end one after the other, each after this time.
            super(threads, pool -> newThread(pool, name), null, true, 0, MAX_THREADS, 1, null, 1, TimeUnit.SECONDS);
        }

        /** A fork-join thread always inherits its creator's thread-local values, so a thread without any creates it. */
        private static @Nullable ForkJoinWorkerThread newThread(ForkJoinPool pool, String name) {
            AtomicReference<@Nullable ForkJoinWorkerThread> created = new AtomicReference<>();
            Semaphore done = new Semaphore(0);
            Runnable create = () -> {
                try {
                    ForkJoinWorkerThread thread = defaultForkJoinWorkerThreadFactory.newThread(pool);
                    thread.setName(name);
                    created.set(thread);
                } finally {
                    done.release();
                }
            };
            DaemonThreads.shared(name + "-starter").newThread(create).start();
            done.acquireUninterruptibly();
            return created.get();
        }

        @SuppressWarnings("NonApiType") // Only an ArrayList can reserve room.
        void drain(ArrayList<@Nullable ForkJoinTask<?>> waiting) {
            // A task would be lost if the list failed to grow for it.
            waiting.ensureCapacity(waiting.size() + 2 * (int) (getQueuedSubmissionCount() + getQueuedTaskCount()));
            drainTasksTo(waiting);
        }
    }

    CallbackPool(String name, int threads, World.Worker watcher) {
        this.pool = new Pool(name, threads);
        this.watcher = watcher;
        spare = new ThreadPoolExecutor(
                0,
                MAX_SPARE_THREADS,
                10,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                DaemonThreads.shared(name + "-spare"));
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
            try {
                watcher.schedule(this::check, CHECK_NANOS);
            } catch (OutOfMemoryError noMemory) {
                // The next task tries again.
                checkScheduled.set(false);
            }
        }
    }

    private void check() {
        checkScheduled.set(false);
        pool.drain(waiting);
        if (waiting.isEmpty()) {
            return;
        }
        blocked = true;
        scheduleCheck();
        boolean spareAvailable = true;
        for (int i = 0; i < waiting.size(); i++) {
            ForkJoinTask<?> task = waiting.get(i);
            if (task != null) {
                spareAvailable = spareAvailable && maybeRunOnSpare(task::quietlyInvoke);
                if (!spareAvailable) {
                    pool.execute(task);
                }
                waiting.set(i, null);
            }
        }
        waiting.clear();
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
