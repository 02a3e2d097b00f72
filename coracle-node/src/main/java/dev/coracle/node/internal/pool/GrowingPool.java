package dev.coracle.node.internal.pool;

import dev.coracle.node.Agent;
import dev.coracle.node.Clock;
import dev.coracle.node.internal.base.Logging;
import dev.coracle.node.transport.Burst;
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
 * A pool for agents that may block. It starts up to a base number of workers as soon as they are needed. While agents
 * wait, it replaces workers that are stuck in one turn, or that spend their turns waiting, up to a maximum. A long queue
 * alone starts no worker, since more threads do not help a busy processor. Surplus workers end when they are no longer needed.
 *
 * <p>The <em>timekeeper</em> is one further thread. It runs no agents, so it can fire timers and start workers while all
 * workers are blocked. It sleeps without a time limit while there is no timer and no agent waits.
 */
public final class GrowingPool extends AgentPool {
    /**
     * The interval at which the monitoring thread samples the workers' states while agents are waiting for a thread.
     */
    static final long LOOK_NANOS = 5_000_000;

    /** How long a worker runs agents back to back before it flushes their output and wakes a second worker. */
    private static final long BATCH_NANOS = 250_000;

    /**
     * An agent's run counts as long after this many samples. Counting samples instead of time keeps a process pause
     * from making a run look long.
     */
    private static final int LONG_LOOKS = 4;

    /** An agent that has used the CPU for this many samples (two seconds) counts as blocked. */
    private static final int HUNG_LOOKS = 400;

    /** A bit mask that selects the latest eight samples from a worker's history. */
    private static final int RECENT_LOOKS = 0xff;

    /**
     * The maximum number of CPU-bound workers to replace. The limit is low because such workers may only indicate
     * overload.
     */
    private static final int MAX_COMPUTING = 8;

    /** The backoff before the pool retries a failed internal operation. */
    private static final long RETRY_NANOS = 20_000_000;

    private static final long KEEP_ALIVE_NANOS = 5_000_000_000L;
    private static final Logger LOGGER = LoggerFactory.getLogger(Logging.NAME);

    private final ThreadFactory threads;
    private final int baseThreads;
    private final int maxThreads;
    private final long keepAliveNanos;

    @SuppressWarnings("UnnecessaryLambda") // Created in advance, since it may be needed when the heap is full.
    private final Consumer<Throwable> warn = cause -> LOGGER.warn("a pool of threads failed, and tries again", cause);

    /** All workers, including one that is being started. Guarded by the lock, like all fields below. */
    private final List<Worker> workers;

    /** The sleeping workers. The last is woken first. */
    private final List<Worker> idle;

    /** The number of workers that were started or woken for a ready agent, and have not checked the ready queue yet. */
    private int arriving;

    /**
     * The thread that fires timers and starts workers. Null before the first agent is added, and while a closed pool
     * has nothing to wait for.
     */
    private @Nullable Thread timekeeper;

    /**
     * Whether the timekeeper thread is sleeping until {@link #wakesNanos}. If not, it will check the ready queue and
     * the timers before it sleeps.
     */
    private boolean asleep;

    private long wakesNanos;
    private long lookedNanos;
    private long grewNanos;
    private boolean closed;

    private final Burst.Flush wakeWorkers = new Burst.Flush() {
        // The thread that deferred the dispatch is blocked, so wake a worker for each ready agent.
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

    /** Whether the latest attempt to start a worker failed. Accessed only by the timekeeper. */
    private boolean startFailed;

    /** Creates a pool, which starts its threads when it needs them. */
    public GrowingPool(ThreadFactory threads, Clock clock, int baseThreads, int maxThreads) {
        this(threads, clock, baseThreads, maxThreads, KEEP_ALIVE_NANOS);
    }

    GrowingPool(ThreadFactory threads, Clock clock, int baseThreads, int maxThreads, long keepAliveNanos) {
        super(clock);
        this.threads = threads;
        this.baseThreads = baseThreads;
        this.maxThreads = maxThreads;
        this.keepAliveNanos = keepAliveNanos;
        this.workers = new ArrayList<>(maxThreads);
        this.idle = new ArrayList<>(maxThreads);
        this.lookedNanos = clock.nanoTime();
    }

    /** Runs a task once, and logs what it throws. */
    public Handle execute(Runnable task) {
        Handle handle = new Handle(new Task(task), FOREVER_NANOS, cause -> LOGGER.error("a task failed", cause));
        handle.finish();
        start(handle);
        return handle;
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
            return Burst.deferBehindOthers(wakeWorkers);
        } catch (OutOfMemoryError e) {
            return false;
        }
    }

    /** Wakes at most one worker. That worker wakes others if it cannot drain the ready queue quickly. */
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

    /** Ensures that the timekeeper wakes in time to start a worker. */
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
        // Once the pool has grown, sample the workers even if agents wait only briefly. Otherwise the pool would stop
        // growing before it has enough threads.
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
                // The thread could not be started. The start is retried when the next agent becomes ready.
                report(warn, noThread);
            }
        } else if (asleep && deadlineNanos - wakesNanos < 0) {
            asleep = false;
            LockSupport.unpark(timekeeper);
        }
    }

    /** Does one step of the timekeeper, which may be a sleep. Returns false if that thread must end. */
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
                // Do not sample a worker again once it has been found blocked in a long run.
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
                    // Dispatch again, because no idle worker was woken while the new worker was expected to start.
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

    /** Tells whether more than the base number of workers are free, and the pool has not grown for a while. */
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

    /** A thread that runs one ready agent after another. Its fields are written under the lock. */
    private final class Worker {
        private final Thread thread;
        private final Runnable runBatch = this::runBatch;

        // Whether this worker is in the idle list, and whether it has been woken or started but has not checked the
        // ready queue yet.
        private boolean isIdle;
        private boolean isArriving = true;

        // The agent that this worker is running, and the time at which the worker last checked the ready queue.
        private @Nullable Handle taken;
        private long takenNanos;

        /** Whether other agents were ready when this worker took its current agent. */
        private boolean othersWait;

        /**
         * Whether the worker is running an agent, as opposed to waiting for the pool's lock, which is no reason to grow
         * the pool. Written by the worker without the lock.
         */
        private volatile boolean inTurn;

        /** The number of times that this worker was sampled while running its current agent. */
        private int looks;

        /** Whether {@link #history} includes the latest sample. */
        private boolean examined = true;

        /**
         * One bit per sample, set if the worker was blocked. The lowest bit is the latest sample. The history spans
         * agent runs, which may be short.
         */
        private int history;

        Worker() {
            BooleanSupplier step = this::step;
            thread = threads.newThread(() -> repeat(step));
        }

        /** Samples whether the worker is blocked, and adds the result to the history. Called without the lock. */
        void examine() {
            boolean waits = false;
            try {
                waits = inTurn && ThreadActivity.isWaiting(thread);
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

        /** Checks whether this worker is blocked now, and either has been in one long run or is blocked frequently. */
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
                    // Reset the history. The worker has been idle for a long time, so the agents that blocked it no
                    // longer need it.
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
                Burst.run(othersWait ? 2 : 1, runBatch);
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
