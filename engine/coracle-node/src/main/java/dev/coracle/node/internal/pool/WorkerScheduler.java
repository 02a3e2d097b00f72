package dev.coracle.node.internal.pool;

import dev.coracle.node.Agent;
import dev.coracle.node.Clock;
import dev.coracle.node.internal.base.NodeLogging;
import java.lang.invoke.VarHandle;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules many agents (background workers) with one ready queue and one timer queue. At most one thread runs an agent
 * at a time, and each run happens-before the next. A caller first queues work for an agent and then wakes it, which
 * guarantees another call of {@code doWork}.
 *
 * <p>Waking and scheduling agents allocates no memory, so that no wake-up is lost when the heap is full. For that
 * reason the class uses {@code synchronized} rather than a lock that may allocate.
 */
public abstract sealed class WorkerScheduler permits SingleThreadWorkerScheduler, ElasticWorkerPool {
    /**
     * A duration that stands for "no limit". It is smaller than {@link Long#MAX_VALUE} so that time arithmetic does not
     * overflow.
     */
    public static final long FOREVER_NANOS = Long.MAX_VALUE / 4;

    private static final long TURN_NANOS = 1_000_000;
    private static final Logger LOGGER = LoggerFactory.getLogger(NodeLogging.NAME);

    final Clock clock;

    /**
     * The lock that guards the pool's queues. Waiters on it are notified when a worker is removed from the pool. It is
     * never held while a worker or an error handler runs.
     */
    final Object lock = new Object();

    /**
     * The workers' pending timers, at most one per worker. Waking a worker early does not cancel its timer, because the
     * worker usually requests the same wake-up time again.
     */
    private final WorkerTimerQueue timers = new WorkerTimerQueue();

    /** The number of agents that are registered with this scheduler. */
    private int agents;

    /** The head of the ready queue, which is linked through {@link Handle#next}. */
    @Nullable
    Handle first;

    private @Nullable Handle last;

    private BooleanSupplier dispatchesLater = () -> false;

    WorkerScheduler(Clock clock) {
        this.clock = clock;
    }

    /** Assigns a thread to the background tasks that are ready to run. The caller must hold the lock. */
    abstract void dispatch();

    /**
     * Sets a condition under which waking an agent only queues the agent, without waking a pool thread. A caller can
     * then queue many agents and call {@link #dispatchReady} once. Without this batching, a pool thread could wake up
     * and preempt the caller once per agent.
     *
     * @param condition must return true only on a thread that will soon call {@link #dispatchReady}
     */
    public final void dispatchLaterIf(BooleanSupplier condition) {
        synchronized (lock) {
            dispatchesLater = condition;
        }
    }

    /** Assigns a thread to the background tasks that are ready to run, if there are any. */
    public final void dispatchReady() {
        synchronized (lock) {
            if (first != null) {
                dispatch();
            }
        }
    }

    /** Ensures that an agent that has just become ready gets a thread. The caller must hold the lock. */
    void onReady() {
        if (!dispatchesLater.getAsBoolean()) {
            dispatch();
        }
    }

    /**
     * Adds an agent, and queues it for its first run.
     *
     * @param maxSleepNanos the longest time between two runs of the agent, or {@link #FOREVER_NANOS}
     * @param onError called if the agent throws; the agent is then removed
     */
    public final Handle add(Agent agent, long maxSleepNanos, Consumer<Throwable> onError) {
        Handle handle = new Handle(agent, maxSleepNanos, onError);
        start(handle);
        return handle;
    }

    final void start(Handle handle) {
        handle.agent.onWork(handle::wake);
        long now = clock.nanoTime();
        synchronized (lock) {
            timers.reserve(agents + 1);
            agents++;
            append(handle, now);
            onReady();
        }
    }

    /**
     * Ensures that the agent checks for work again, and returns whether it was added to the ready queue. The caller
     * must hold the lock.
     */
    private boolean signal(Handle handle, long now) {
        handle.signalled = true;
        if (!handle.resting) {
            return false;
        }
        append(handle, now);
        return true;
    }

    private void append(Handle handle, long now) {
        handle.resting = false;
        handle.signalled = true;
        handle.readyNanos = now;
        handle.next = null;
        if (last == null) {
            first = handle;
        } else {
            last.next = handle;
        }
        last = handle;
    }

    /**
     * Removes and returns the first worker in the ready queue, or null if the queue is empty. The caller must hold the
     * lock, and must call {@link #settle} after it has run the worker.
     */
    final @Nullable Handle takeFirst() {
        Handle taken = first;
        if (taken != null) {
            taken.runner = Thread.currentThread();
            first = taken.next;
            if (first == null) {
                last = null;
            }
        }
        return taken;
    }

    /**
     * Returns an agent to the pool after it has run. The agent is removed if it has finished, is queued again if it has
     * more work, and otherwise sleeps. The caller must hold the lock, and must ensure that some thread then checks the
     * ready queue and the timers.
     */
    final void settle(Handle handle) {
        handle.runner = null;
        handle.next = null;
        if (handle.finished || handle.withdrawn) {
            agents--;
            timers.remove(handle);
            handle.removed = true;
            handle.signalled = true;
            if (handle.awaited) {
                lock.notifyAll();
            }
        } else if (handle.signalled) {
            append(handle, handle.turnEndNanos);
        } else {
            handle.resting = true;
            if (handle.restNanos < FOREVER_NANOS) {
                timers.set(handle, handle.turnEndNanos + handle.restNanos);
            } else {
                timers.remove(handle);
            }
        }
    }

    /**
     * Ensures that an agent runs by {@code dueNanos}, and returns whether that depends on its timer. The caller must
     * hold the lock.
     */
    final boolean advanceTimer(Handle handle, long dueNanos) {
        if (!handle.resting) {
            // The agent may already have computed its rest, so it must run again and compute a new one.
            handle.signalled = true;
            return false;
        }
        if (handle.timerIndex == WorkerTimerQueue.NONE || dueNanos - handle.dueNanos < 0) {
            timers.set(handle, dueNanos);
        }
        return true;
    }

    /**
     * Wakes the next agent whose timer has expired, and returns whether there was one. The caller must hold the lock.
     */
    final boolean maybeFireTimer(long now) {
        Handle handle = timers.earliest();
        if (handle == null || handle.dueNanos - now > 0) {
            return false;
        }
        timers.remove(handle);
        signal(handle, now);
        return true;
    }

    /**
     * Returns the time until the next timer expires, or {@link #FOREVER_NANOS} if there is none. The caller must hold
     * the lock.
     */
    final long untilTimer(long now) {
        Handle handle = timers.earliest();
        return handle == null ? FOREVER_NANOS : Math.max(0, handle.dueNanos - now);
    }

    /** Calls an error handler, and never throws. */
    static void report(Consumer<Throwable> handler, Throwable cause) {
        try {
            handler.accept(cause);
        } catch (Throwable failure) {
            try {
                LOGGER.error("an error handler failed on {}", cause, failure);
            } catch (Throwable ignored) {
                // Even logging failed, probably because the heap is full. Ignore that, because this thread must keep
                // running the other agents.
            }
        }
    }

    /**
     * The handle of one worker (an {@link Agent}) in a pool. It tracks whether the worker is sleeping, ready, running
     * or removed, and lets callers wake or remove the worker.
     */
    public final class Handle {
        private final Agent agent;
        private final long maxSleepNanos;
        private final Consumer<Throwable> onError;

        /**
         * Whether the worker has a wake-up pending, so that its {@code doWork} will be called again. The flag is
         * cleared just before that call. A thread that wants to wake the worker and finds the flag set therefore need
         * not take the lock.
         */
        private volatile boolean signalled;

        /** Whether the next call of {@code doWork} is the last. */
        private volatile boolean finishing;

        /** Whether {@code withdraw} was called, after which no new call of {@code doWork} may begin. */
        private volatile boolean withdrawn;

        /**
         * The thread that has taken the agent from the ready queue and has not yet returned it to the pool. Written
         * under the lock.
         */
        private volatile @Nullable Thread runner;

        // The following fields are written only while holding the pool's lock.
        private boolean resting;
        private boolean removed;
        private boolean awaited;
        long readyNanos;
        long dueNanos;
        int timerIndex = WorkerTimerQueue.NONE;

        @Nullable
        Handle next;

        // The following fields describe the worker's latest run. Only the thread that runs the worker accesses them.
        long turnEndNanos;
        long turnNanos;
        private long restNanos;
        private boolean finished;

        Handle(Agent agent, long maxSleepNanos, Consumer<Throwable> onError) {
            this.agent = agent;
            this.maxSleepNanos = maxSleepNanos;
            this.onError = onError;
        }

        /** Ensures that the agent checks for work again. Any thread may call this after it has queued work. */
        public void wake() {
            wake(true);
        }

        /**
         * Ensures that the agent checks for work again. If {@code dispatch} is false, no thread is woken, and the
         * caller must ensure that the ready queue is processed.
         */
        void wake(boolean dispatch) {
            // The caller has just added work to the agent's queue, using only a release write. Without a full fence,
            // the read of "signalled" below could be reordered before that write, and the wake-up could be lost.
            VarHandle.fullFence();
            if (!signalled) {
                long now = clock.nanoTime();
                synchronized (lock) {
                    if (signal(this, now) && dispatch) {
                        onReady();
                    }
                }
            }
        }

        /**
         * Runs the agent by calling its {@code doWork} method repeatedly. Stops when the agent has no more work, after
         * a millisecond, or after {@code maxCalls} calls. Never throws.
         */
        void turn(int maxCalls) {
            try {
                long start = clock.nanoTime();
                turnEndNanos = start;
                boolean busy = true;
                for (int i = 0; i < maxCalls && busy && !finished && turnEndNanos - start < TURN_NANOS; i++) {
                    signalled = false;
                    VarHandle.fullFence();
                    finished = finishing || withdrawn;
                    busy = !withdrawn && agent.doWork(turnEndNanos) != 0;
                    turnEndNanos = clock.nanoTime();
                }
                turnNanos = turnEndNanos - start;
                if (busy) {
                    signalled = true;
                } else if (!finished) {
                    restNanos = Math.max(0, Math.min(agent.restNanos(turnEndNanos), untilPoll(turnEndNanos)));
                }
            } catch (Throwable cause) {
                finished = true;
                report(onError, cause);
            }
        }

        /**
         * Returns the time until this agent's next periodic wake-up. Wake-ups are aligned to multiples of
         * {@code maxSleepNanos}. Agents with the same period thus become ready together, and one thread wake-up serves
         * them all.
         */
        private long untilPoll(long now) {
            return maxSleepNanos >= FOREVER_NANOS ? FOREVER_NANOS : maxSleepNanos - Math.floorMod(now, maxSleepNanos);
        }

        /** Removes the agent after one more call of {@code doWork}. Does not wait. */
        public void finish() {
            finishing = true;
            wake();
        }

        /** Removes the agent without a further call of {@code doWork}. Does not wait for a call in progress. */
        public void withdraw() {
            withdrawn = true;
            wake();
        }

        /**
         * Waits until no other thread is running this worker or will run it again. Call this after {@link #finish} or
         * {@link #withdraw}. After {@code withdraw}, the wait ends even if all pool threads are busy with other
         * workers. The wait is uninterruptible, and preserves the interrupt flag.
         */
        public void awaitEnd() {
            awaitEnd(clock.nanoTime() + FOREVER_NANOS);
        }

        /** Waits like {@link #awaitEnd()}, but returns false if the deadline passes first. */
        public boolean awaitEnd(long deadlineNanos) {
            boolean interrupted = false;
            try {
                synchronized (lock) {
                    awaited = true;
                    while (!removed
                            && !(withdrawn && runner == null)
                            && !Thread.currentThread().equals(runner)) {
                        long leftNanos = deadlineNanos - clock.nanoTime();
                        if (leftNanos <= 0) {
                            return false;
                        }
                        try {
                            TimeUnit.NANOSECONDS.timedWait(lock, leftNanos);
                        } catch (InterruptedException e) {
                            interrupted = true;
                        }
                    }
                    return true;
                }
            } finally {
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }

        /** Returns the thread that is running the agent, or null. */
        public @Nullable Thread runner() {
            return runner;
        }
    }
}
