package dev.coracle.node.internal.pool;

import dev.coracle.node.Agent;
import dev.coracle.node.Clock;
import dev.coracle.node.internal.base.NodeLogging;
import dev.coracle.node.text.LogText;
import dev.coracle.node.transport.FlushBatcher;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread pool for agents (background tasks) that may block. It starts worker threads on demand, up to a base number.
 * Beyond that, it adds a thread only if agents are waiting and existing threads are blocked or stuck in one long run. A
 * long queue alone adds no threads, because they would not help when the CPU is saturated. Extra threads exit when they
 * are no longer needed.
 *
 * <p>A separate monitoring thread, the timekeeper, fires timers and starts worker threads. It runs no agents, so it
 * keeps working even if all worker threads are blocked.
 */
public final class ElasticWorkerPool extends WorkerScheduler {
    /**
     * The interval at which the monitoring thread checks whether the worker threads are blocked. It checks only while
     * tasks are waiting for a thread.
     */
    static final long LOOK_NANOS = 5_000_000;

    /**
     * How long a worker thread may run queued tasks back to back. After this time, it sends the responses that those
     * tasks have buffered, and wakes another thread to help.
     */
    private static final long BATCH_NANOS = 250_000;

    /**
     * A worker thread counts as stuck if one task keeps it busy for this many periodic checks. The pool counts checks
     * instead of measuring time, so that a pause of the whole process does not make threads look stuck.
     */
    private static final int LONG_LOOKS = 4;

    /**
     * A worker thread counts as hung if one task keeps it busy for this many periodic checks (two seconds). A hung
     * thread is treated as blocked, even if it is using the CPU.
     */
    private static final int HUNG_LOOKS = 400;

    /**
     * A bit mask that selects the latest eight samples from a worker thread's history, in which each bit records
     * whether the thread was blocked.
     */
    private static final int RECENT_LOOKS = 0xff;

    /**
     * If more than this many threads are busy with long computations, the pool stops adding threads to make up for
     * them. The limit is low because slow computations may just mean that the CPU is overloaded, which more threads
     * would not fix.
     */
    private static final int MAX_COMPUTING = 8;

    /** The backoff before the pool retries a failed internal operation. */
    private static final long RETRY_NANOS = 20_000_000;

    private static final long KEEP_ALIVE_NANOS = 5_000_000_000L;
    private static final Logger LOGGER = LoggerFactory.getLogger(NodeLogging.NAME);

    private final ThreadFactory threads;
    private final int baseThreads;
    private final int maxThreads;
    private final long keepAliveNanos;

    // The error handler. It is allocated in advance, because it may be needed when the heap is full.
    @SuppressWarnings("UnnecessaryLambda")
    private final Consumer<Throwable> warn = cause -> LOGGER.warn("a thread pool failed, and will retry", cause);

    /**
     * All worker threads, including one that is being started. This field and those below are guarded by the pool's
     * lock.
     */
    private final List<Worker> workers;

    /** The idle worker threads. The most recently idle thread is at the end, and is woken first. */
    private final List<Worker> idle;

    /**
     * The number of worker threads that have been started or woken to run a queued agent, but have not looked at the
     * ready queue yet.
     */
    private int arriving;

    /**
     * The monitoring thread, which fires timers and starts worker threads. Null until it is first needed, and after it
     * has exited because the pool is closed and has no work.
     */
    private @Nullable Thread timekeeper;

    /**
     * Whether the pool's monitoring thread is sleeping until {@link #wakesNanos}. If not, it will check the ready queue
     * and the timers before it sleeps.
     */
    private boolean asleep;

    private long wakesNanos;
    private long lookedNanos;
    private long grewNanos;
    private boolean closed;

    private final FlushBatcher.Flush wakeWorkers = new FlushBatcher.Flush() {
        // Wakes a worker thread for each queued task. Called only if the thread that queued the tasks has blocked
        // before it could wake the pool, perhaps because it is waiting for one of them.
        @Override
        public void flush() {
            synchronized (lock) {
                int coming = arriving;
                for (Handle ready = first; ready != null && !idle.isEmpty(); ready = ready.next) {
                    if (coming-- <= 0) {
                        wakeWorker();
                    }
                }
                watchQueue();
            }
        }

        @Override
        public void flushAtEnd() {
            dispatchReady();
        }
    };

    /** Whether the latest attempt to start a worker thread failed. Accessed only by the pool's monitoring thread. */
    private boolean startFailed;

    /** Creates a pool, which starts its threads when it needs them. */
    public ElasticWorkerPool(ThreadFactory threads, Clock clock, int baseThreads, int maxThreads) {
        this(threads, clock, baseThreads, maxThreads, KEEP_ALIVE_NANOS);
    }

    ElasticWorkerPool(ThreadFactory threads, Clock clock, int baseThreads, int maxThreads, long keepAliveNanos) {
        super(clock);
        this.threads = threads;
        this.baseThreads = baseThreads;
        this.maxThreads = maxThreads;
        this.keepAliveNanos = keepAliveNanos;
        this.workers = new ArrayList<>(maxThreads);
        this.idle = new ArrayList<>(maxThreads);
        this.lookedNanos = clock.nanoTime();
    }

    /** Schedules a task to run once on a pool thread. An exception from the task is logged. */
    public Handle execute(Runnable task) {
        Handle handle = new Handle(
                new Task(task), FOREVER_NANOS, cause -> LOGGER.error("a task failed", LogText.loggable(cause)));
        handle.finish();
        start(handle);
        return handle;
    }

    /** Tells the pool that an agent's {@link Agent#restNanos} have shrunk to this delay. Wakes no worker before then. */
    public void wakeAfter(Handle handle, long delayNanos) {
        long dueNanos = clock.nanoTime() + Math.min(delayNanos, FOREVER_NANOS);
        synchronized (lock) {
            if (advanceTimer(handle, dueNanos)) {
                wakeTimekeeperBy(dueNanos);
            }
        }
    }

    /**
     * Lets all threads exit as soon as they are idle, without waiting for them. Remaining agents still run, on new
     * threads if necessary.
     */
    public void close() {
        synchronized (lock) {
            closed = true;
            while (!idle.isEmpty()) {
                wakeWorker();
            }
            LockSupport.unpark(timekeeper);
        }
    }

    @Override
    void onReady() {
        if (!maybeWakeLater()) {
            super.onReady();
        }
    }

    private boolean maybeWakeLater() {
        try {
            return FlushBatcher.deferBehindOthers(wakeWorkers);
        } catch (OutOfMemoryError e) {
            return false;
        }
    }

    /**
     * Wakes at most one worker thread. That thread wakes further threads if it cannot empty the ready queue quickly.
     */
    @Override
    void dispatch() {
        if (idle.isEmpty()) {
            watchQueue();
        } else if (arriving == 0) {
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

    /**
     * If agents are waiting and the pool may grow, schedules the monitoring thread to check whether another worker
     * thread is needed.
     */
    private void watchQueue() {
        if (first != null && mayGrow()) {
            wakeTimekeeperBy(nextLook(first));
        }
    }

    private boolean mayGrow() {
        return arriving == 0 && idle.isEmpty() && workers.size() < maxThreads;
    }

    private long nextLook(Handle waiting) {
        if (workers.size() < baseThreads) {
            return waiting.readyNanos;
        }
        // Return the time of the next check for blocked threads. If the pool has not grown yet, first let the task wait
        // for LOOK_NANOS. Otherwise check LOOK_NANOS after the previous check, so that the pool keeps growing until it
        // has enough threads.
        boolean fresh = workers.size() == baseThreads && waiting.readyNanos - lookedNanos > 0;
        return LOOK_NANOS + (fresh ? waiting.readyNanos : lookedNanos);
    }

    private void wakeTimekeeperBy(long deadlineNanos) {
        if (timekeeper == null) {
            try {
                BooleanSupplier step = this::keepTime;
                Thread started = threads.newThread(() -> repeat(step));
                started.start();
                timekeeper = started;
            } catch (OutOfMemoryError noThread) {
                // The thread could not be started. Try again when the next background task becomes ready to run.
                report(warn, noThread);
            }
        } else if (asleep && deadlineNanos - wakesNanos < 0) {
            asleep = false;
            LockSupport.unpark(timekeeper);
        }
    }

    /**
     * Runs one iteration of the monitoring thread. It fires due timers, and then checks a worker thread, starts a new
     * one, or sleeps. Returns false if the monitoring thread should exit.
     */
    private boolean keepTime() {
        long now = clock.nanoTime();
        long sleepNanos;
        boolean grow = false;
        Worker unknown = null;
        synchronized (lock) {
            asleep = false;
            while (maybeFireTimer(now)) {
                dispatch();
            }
            sleepNanos = untilTimer(now);
            if (closed && first == null && sleepNanos >= FOREVER_NANOS) {
                timekeeper = null;
                return false;
            }
            if (first != null && mayGrow()) {
                if (workers.size() >= baseThreads && nextLook(first) - now <= 0) {
                    look(now);
                }
                unknown = unexamined();
                grow = unknown == null && needsWorker();
                sleepNanos = Math.min(sleepNanos, nextLook(first) - now);
            }
            asleep = !grow && unknown == null;
            wakesNanos = now + sleepNanos;
        }
        if (unknown != null) {
            unknown.examine();
        } else if (grow) {
            startWorker(now);
        } else {
            sleep(sleepNanos);
        }
        return true;
    }

    private void look(long now) {
        lookedNanos = now;
        for (int i = 0; i < workers.size(); i++) {
            Worker worker = workers.get(i);
            if (worker.taken != null && worker.looks < HUNG_LOOKS) {
                worker.looks++;
                // Skip sampling the thread's state again if it is already known to be blocked in a long-running agent.
                worker.examined = worker.looks > LONG_LOOKS && worker.isWaiting();
            }
        }
    }

    private @Nullable Worker unexamined() {
        for (int i = 0; i < workers.size(); i++) {
            if (!workers.get(i).examined) {
                return workers.get(i);
            }
        }
        return null;
    }

    private boolean needsWorker() {
        int free = 0;
        int computing = 0;
        for (int i = 0; i < workers.size(); i++) {
            Worker worker = workers.get(i);
            if (worker.isWaiting()) {
                continue;
            }
            if (worker.looks < LONG_LOOKS) {
                free++;
            } else if (worker.looks < HUNG_LOOKS) {
                computing++;
            }
        }
        return free + computing < baseThreads || (free == 0 && computing <= MAX_COMPUTING);
    }

    private void startWorker(long now) {
        Worker worker = null;
        try {
            worker = new Worker();
            synchronized (lock) {
                workers.add(worker);
                arriving++;
                grewNanos = now;
            }
            worker.thread.start();
            startFailed = false;
        } catch (Throwable cause) {
            synchronized (lock) {
                if (worker != null && workers.remove(worker)) {
                    arriving--;
                    // The new thread failed to start. Find another thread for the waiting tasks, because no idle thread
                    // was woken for them in the meantime.
                    dispatchReady();
                }
            }
            if (!startFailed) {
                startFailed = true;
                report(warn, cause);
            }
            sleep(RETRY_NANOS);
        }
    }

    /**
     * Returns whether a worker thread may exit. That requires that the pool has not grown recently, and that it has
     * more than {@code baseThreads} threads that are not blocked.
     */
    private boolean hasSurplus(long now) {
        if (workers.size() <= baseThreads || now - grewNanos < keepAliveNanos) {
            return false;
        }
        int free = 0;
        for (int i = 0; i < workers.size(); i++) {
            Worker worker = workers.get(i);
            boolean available = worker.taken == null || now - worker.takenNanos < LONG_LOOKS * LOOK_NANOS;
            if (available && !worker.oftenWaits()) {
                free++;
            }
        }
        return free > baseThreads;
    }

    private void sleep(long nanos) {
        // An interrupt flag that application code has left would keep this thread from sleeping.
        Thread.interrupted();
        if (nanos >= FOREVER_NANOS) {
            LockSupport.park(this);
        } else {
            LockSupport.parkNanos(this, nanos);
        }
    }

    /** The body of each thread: repeats a step until it returns false. A step that throws is reported and retried. */
    private void repeat(BooleanSupplier step) {
        boolean again = true;
        while (again) {
            try {
                again = step.getAsBoolean();
            } catch (Throwable cause) {
                report(warn, cause);
                sleep(RETRY_NANOS);
            }
        }
    }

    private record Task(Runnable action) implements Agent {
        @Override
        public int doWork(long nowNanos) {
            action.run();
            return 0;
        }

        @Override
        public String name() {
            return "task";
        }

        @Override
        public void onWork(Runnable wakeUp) {}
    }

    /**
     * A pool thread that runs one ready background task ({@code Agent}) after another. Its fields are written under the
     * pool's lock.
     */
    private final class Worker {
        private final Thread thread;
        private final Runnable runBatch = this::runBatch;

        // isIdle is true while this worker is in the list of idle workers. isArriving is true from when the worker is
        // woken or started until it checks the ready queue.
        private boolean isIdle;
        private boolean isArriving = true;

        // The task that this thread is running, or null. The next field is the time at which this thread last checked
        // the ready queue.
        private @Nullable Handle taken;
        private long takenNanos;

        /** Whether other tasks were waiting in the ready queue when this thread took its current task. */
        private boolean othersWait;

        /**
         * Whether this thread is currently inside an agent. Only then does blocking count as a reason to grow the pool,
         * because outside an agent the thread may just be waiting for the pool's lock. Written without the lock.
         */
        private volatile boolean inTurn;

        /** The number of periodic checks that have found this thread running its current agent. */
        private int looks;

        /**
         * Whether the monitoring thread has already tested, in its current periodic check, whether this thread is
         * blocked.
         */
        private boolean examined = true;

        /**
         * The results of the recent checks of this thread, one bit each, with the latest in the lowest bit. A set bit
         * means that the thread was blocked. The history is kept across agents, so that frequent short blocking is
         * detected too.
         */
        private int history;

        Worker() {
            BooleanSupplier step = this::step;
            thread = threads.newThread(() -> repeat(step));
        }

        /**
         * Checks whether this worker's thread is blocked right now, and records the result as the newest bit of
         * {@code history}. Called without holding the pool's lock.
         */
        void examine() {
            boolean waits = false;
            try {
                waits = inTurn && BlockedThreadDetector.isWaiting(thread);
            } finally {
                synchronized (lock) {
                    examined = true;
                    history = (history << 1 | (waits ? 1 : 0)) & RECENT_LOOKS;
                }
            }
        }

        boolean oftenWaits() {
            return Integer.bitCount(history) >= LONG_LOOKS;
        }

        /**
         * Returns whether this thread counts as blocked when the pool decides whether to add a thread. Two conditions
         * must hold. The thread was blocked at the last periodic check. In addition, it has been running one agent for
         * a long time, or it was blocked at many recent checks.
         */
        boolean isWaiting() {
            return (history & 1) != 0 && (looks >= LONG_LOOKS || oftenWaits());
        }

        private boolean step() {
            long now = clock.nanoTime();
            long sleepNanos;
            synchronized (lock) {
                if (isArriving) {
                    isArriving = false;
                    arriving--;
                }
                if (taken != null) {
                    release(taken, now);
                } else if (now - takenNanos >= keepAliveNanos) {
                    // Forget that a long-idle thread used to block. Otherwise it could never exit, because the pool
                    // keeps threads that block often, even if it has too many.
                    history = 0;
                }
                if ((closed && first == null) || (!oftenWaits() && hasSurplus(now))) {
                    setIdle(false);
                    workers.remove(this);
                    if (first != null) {
                        dispatch();
                    } else {
                        LockSupport.unpark(timekeeper);
                    }
                    return false;
                }
                take(now);
                setIdle(taken == null);
                sleepNanos = workers.size() > baseThreads ? keepAliveNanos : FOREVER_NANOS;
            }
            if (taken == null) {
                sleep(sleepNanos);
            } else {
                FlushBatcher.run(othersWait ? 2 : 1, runBatch);
            }
            return true;
        }

        private void runBatch() {
            long endNanos = takenNanos + BATCH_NANOS;
            Handle agent;
            do {
                agent = Objects.requireNonNull(taken);
                if (othersWait && (agent.turnNanos > BATCH_NANOS || !maybeWakeLater())) {
                    dispatchReady();
                }
                // Clear the interrupt flag, which would close any file channel that the agent uses on this thread.
                Thread.interrupted();
                inTurn = true;
                agent.turn(Integer.MAX_VALUE);
                inTurn = false;
            } while (othersWait && agent.turnEndNanos - endNanos < 0 && maybeTakeAfter(agent));
        }

        private boolean maybeTakeAfter(Handle done) {
            synchronized (lock) {
                if (first == null) {
                    return false;
                }
                release(done, done.turnEndNanos);
                take(done.turnEndNanos);
                return true;
            }
        }

        private void take(long now) {
            taken = takeFirst();
            takenNanos = now;
            othersWait = first != null;
            watchQueue();
        }

        private void release(Handle done, long now) {
            settle(done);
            taken = null;
            looks = 0;
            long timerNanos = untilTimer(now);
            if (timerNanos < FOREVER_NANOS) {
                wakeTimekeeperBy(now + timerNanos);
            }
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
