package dev.coracle.internal.foundation.world;

import dev.coracle.node.transport.DaemonThreadFactory;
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
 * The daemon threads that run the callbacks of futures in production. Callbacks normally run on a small fork-join pool,
 * which needs few thread wake-ups. If blocking callbacks occupy all its threads, spare threads take over after about
 * {@link #CHECK_NANOS}. All threads end when they are idle, so that the class loader can be collected.
 */
final class CallbackThreadPool implements Executor {
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int MAX_SPARE_THREADS = 256;

    private final Pool pool;
    private final World.Worker watcher;
    private final Executor spare;

    /**
     * The tasks that were taken out of the pool's queues during a check for blocked threads. Each task stays in this
     * list until it has been resubmitted, so that it is not lost if memory runs out. Used only on the thread that runs
     * the checks.
     */
    private final ArrayList<@Nullable ForkJoinTask<?>> waiting = new ArrayList<>();

    /**
     * Whether the check that detects blocked pool threads is already scheduled. Submitting a task to the pool schedules
     * that check, unless this flag is set.
     */
    private final AtomicBoolean checkScheduled = new AtomicBoolean();

    /**
     * Whether all pool threads seem blocked. Set when a check finds queued tasks, and cleared as soon as a pool thread
     * is free.
     */
    private volatile boolean blocked;

    private static final class Pool extends ForkJoinPool {
        /** The maximum number of threads that a fork-join pool allows, which is also its default. */
        private static final int MAX_THREADS = 0x7fff;

        Pool(String name, int threads) {
            // Use a short keep-alive, because idle threads end one at a time, each after this delay.
            super(threads, pool -> newThread(pool, name), null, true, 0, MAX_THREADS, 1, null, 1, TimeUnit.SECONDS);
        }

        /**
         * Creates a fork-join worker thread that inherits no thread-local values. A fork-join thread always inherits
         * the values of the thread that constructs it. This method therefore constructs it on a temporary thread that
         * has none.
         */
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
            DaemonThreadFactory.shared(name + "-starter").newThread(create).start();
            done.acquireUninterruptibly();
            return created.get();
        }

        @SuppressWarnings("NonApiType") // The parameter is not a List, because only ArrayList has ensureCapacity().
        void drain(ArrayList<@Nullable ForkJoinTask<?>> waiting) {
            // Grow the list before draining. If the list ran out of memory during the drain, a task that was already
            // taken from the pool would be lost.
            waiting.ensureCapacity(waiting.size() + 2 * (int) (getQueuedSubmissionCount() + getQueuedTaskCount()));
            drainTasksTo(waiting);
        }
    }

    CallbackThreadPool(String name, int threads, World.Worker watcher) {
        this.pool = new Pool(name, threads);
        this.watcher = watcher;
        spare = new ThreadPoolExecutor(
                0,
                MAX_SPARE_THREADS,
                10,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                DaemonThreadFactory.shared(name + "-spare"));
    }

    @Override
    public void execute(Runnable task) {
        if (!blocked || !maybeRunOnSpare(task)) {
            // Wrap the task, because a spare thread may later take it from the pool and call invoke() on it. The tasks
            // that CompletableFuture submits are ForkJoinTasks that never report completion, so invoke() on an
            // unwrapped task would wait forever.
            pool.execute(ForkJoinTask.adapt(task));
            scheduleCheck();
        }
    }

    private void scheduleCheck() {
        if (!checkScheduled.get() && checkScheduled.compareAndSet(false, true)) {
            try {
                watcher.schedule(this::check, CHECK_NANOS);
            } catch (OutOfMemoryError noMemory) {
                // The check could not be scheduled. Submitting the next task will try again.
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

    /**
     * A probe task that clears {@link #blocked} when a pool thread runs it, which shows that the pool is free again. It
     * does nothing on a spare thread.
     */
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
