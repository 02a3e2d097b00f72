package dev.coracle.node.internal.pool;

import dev.coracle.node.Agent;
import dev.coracle.node.Clock;
import dev.coracle.node.internal.apply.Applier;
import dev.coracle.node.internal.base.ApplicationAgent;
import dev.coracle.node.internal.base.Logging;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs many agents on few threads, from one queue of ready agents and one queue of timers. At most one thread runs an
 * agent at a time, and each of its turns happens before the next. Callers first queue their work and then wake the
 * agent; {@code doWork} is then called again. A <em>turn</em> calls {@code doWork} until it finds nothing to do, or a
 * millisecond has passed.
 *
 * <p>One thread, the <em>timekeeper</em>, waits for the earliest timer. Waking and scheduling agents allocates nothing,
 * so a full heap cannot lose a wake-up. For the same reason the lock is a monitor.
 */
public abstract sealed class AgentPool implements AutoCloseable permits RoundPool, GrowingPool {
    /** How long closing waits for an agent that runs application code. */
    static final long CLOSE_TIMEOUT_NANOS = 5_000_000_000L;

    /** A time span that stands for "no limit", and is small enough for differences of times not to overflow. */
    static final long FOREVER_NANOS = Long.MAX_VALUE / 4;

    /** How long the pool waits before it repeats a step of its own that has failed. */
    static final long RETRY_NANOS = 20_000_000;

    private static final long TURN_NANOS = 1_000_000;
    private static final Logger LOGGER = LoggerFactory.getLogger(Logging.NAME);

    final Clock clock;
    final Consumer<Throwable> onPoolError;
    final Thread timekeeper;
    private final int maxThreads;
    private final long closeTimeoutNanos;

    /** Guards the fields below, and is notified when an agent is removed. Never held while an agent or handler runs. */
    final Object lock = new Object();

    /** The agents that have not been removed yet. */
    private final List<Handle> handles = new ArrayList<>();

    /** Has room for all agents. An agent has at most one timer, and none while it is ready or running. */
    private final Timers timers = new Timers();

    /** The head of the ready queue, which is linked through {@link Handle#next}. */
    @Nullable
    Handle first;

    private @Nullable Handle last;

    /** Whether the timekeeper sleeps until {@link #wakesNanos}. If not, it looks at both queues before it sleeps. */
    private boolean asleep;

    private long wakesNanos;

    /** The number of this pool's own threads that wait for an agent to close. Always less than {@link #maxThreads}. */
    private int closingThreads;

    /** Once set, every remaining agent is ready or running. So a thread that finds no ready agent may end. */
    boolean closed;

    AgentPool(ThreadFactory threads, Clock clock, int maxThreads, long closeTimeoutNanos, Consumer<Throwable> onError) {
        this.clock = clock;
        this.maxThreads = maxThreads;
        this.closeTimeoutNanos = closeTimeoutNanos;
        this.onPoolError = onError;
        // Created here, because an allocation on the new thread could fail before it can report anything.
        BooleanSupplier step = this::keepTime;
        this.timekeeper = threads.newThread(() -> repeat(step));
    }

    /** Does one step of the timekeeper, which may be a sleep. Returns false if that thread must end. */
    abstract boolean keepTime();

    /** Finds a thread for an agent that has become ready. The caller holds the lock. */
    abstract void dispatch();

    /** Returns whether the calling thread is one that runs this pool's agents. The caller holds the lock. */
    abstract boolean isOwnThread();

    /** Returns the threads other than the timekeeper. The caller holds the lock. */
    List<Thread> workerThreads() {
        return List.of();
    }

    /** Gives a new agent the callback for {@link Agent#onHelp}, if other threads may run this pool's agents. */
    void offerHelp(Agent agent, Handle handle) {}

    /**
     * Adds an agent, and makes it ready for its first turn.
     *
     * @param maxSleepNanos the longest time between two turns, or {@code Long.MAX_VALUE} for no limit
     * @param onError called on one of the pool's threads if the agent throws; the agent is then removed
     * @throws IllegalStateException if the pool is closed
     */
    public final Handle add(Agent agent, long maxSleepNanos, Consumer<Throwable> onError) {
        if (maxSleepNanos <= 0) {
            throw new IllegalArgumentException("maxSleepNanos must be positive, but is " + maxSleepNanos);
        }
        Handle handle = new Handle(agent, maxSleepNanos, onError);
        agent.onWork(handle::wake);
        offerHelp(agent, handle);
        if (agent instanceof Applier applier) {
            applier.onRealThread();
        }
        long now = clock.nanoTime();
        synchronized (lock) {
            if (closed) {
                throw new IllegalStateException("cannot add " + agent.name() + ", because the pool is closed");
            }
            timers.reserve(handles.size() + 1);
            handles.add(handle);
            append(handle, now);
            dispatch();
        }
        return handle;
    }

    /**
     * Closes all remaining agents as {@link Handle#close} does, with one time limit for all, and ends the threads.
     * Waits for the threads too, unless an agent was not waited for.
     */
    @Override
    public final void close() {
        long now = clock.nanoTime();
        Handle[] open;
        synchronized (lock) {
            open = handles.toArray(new Handle[0]);
            for (Handle handle : open) {
                handle.closing = true;
                signal(handle, now);
            }
            closed = true;
            wakeTimekeeper();
        }
        for (Handle handle : open) {
            handle.awaitRemoval(now + closeTimeoutNanos);
        }
        synchronized (lock) {
            if (!handles.isEmpty() || isOwnThread() || Thread.currentThread().equals(timekeeper)) {
                return;
            }
        }
        // The timekeeper starts the other threads, so their list is complete only when it has ended.
        join(timekeeper);
        List<Thread> workers;
        synchronized (lock) {
            workers = workerThreads();
        }
        workers.forEach(AgentPool::join);
    }

    /** Ensures that the agent checks for work again. The caller holds the lock. */
    final void signal(Handle handle, long now) {
        handle.signalled = true;
        if (handle.resting) {
            timers.remove(handle);
            append(handle, now);
            dispatch();
        }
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

    /** Takes the agent that has been ready longest. The caller holds the lock, and must {@link #settle} the agent. */
    final @Nullable Handle takeFirst() {
        Handle taken = first;
        if (taken != null) {
            first = taken.next;
            if (first == null) {
                last = null;
            }
        }
        return taken;
    }

    /** Like {@link #takeFirst}, but takes all ready agents. They stay linked to the one that is returned. */
    final @Nullable Handle takeAll() {
        Handle taken = first;
        first = null;
        last = null;
        return taken;
    }

    /**
     * Removes an agent after its turn, queues it again, or lets it rest. The caller holds the lock, and must see to it
     * that a thread looks at the ready queue afterwards.
     */
    final void settle(Handle handle) {
        if (handle.finished) {
            handles.remove(handle);
            handle.removed = true;
            lock.notifyAll();
        } else if (handle.signalled) {
            append(handle, handle.turnEndNanos);
        } else {
            handle.resting = true;
            if (handle.restNanos < FOREVER_NANOS) {
                handle.dueNanos = handle.turnEndNanos + handle.restNanos;
                timers.add(handle);
                wakeTimekeeperBy(handle.dueNanos);
            }
        }
    }

    /**
     * Makes the agents ready whose time has come, and returns the time until the next timer. The timekeeper calls this
     * at the start of each step, and holds the lock.
     */
    final long fireTimers(long now) {
        asleep = false;
        for (Handle handle = timers.earliest(); handle != null; handle = timers.earliest()) {
            if (handle.dueNanos - now > 0) {
                return handle.dueNanos - now;
            }
            signal(handle, now);
        }
        return FOREVER_NANOS;
    }

    /** Records that the timekeeper is about to sleep. The caller holds the lock, as for the next two methods. */
    final void planSleep(long now, long nanos) {
        asleep = true;
        wakesNanos = now + nanos;
    }

    final void wakeTimekeeperBy(long deadlineNanos) {
        if (deadlineNanos - wakesNanos < 0) {
            wakeTimekeeper();
        }
    }

    final void wakeTimekeeper() {
        if (asleep) {
            LockSupport.unpark(timekeeper);
            asleep = false;
        }
    }

    final void sleep(long nanos) {
        // An interrupt flag that application code has left would keep this thread from sleeping.
        Thread.interrupted();
        if (nanos >= FOREVER_NANOS) {
            LockSupport.park(this);
        } else {
            LockSupport.parkNanos(this, nanos);
        }
    }

    /** The body of each thread: repeats a step until it returns false. A step that throws is reported and retried. */
    final void repeat(BooleanSupplier step) {
        boolean again = true;
        while (again) {
            try {
                again = step.getAsBoolean();
            } catch (Throwable cause) {
                report(onPoolError, cause);
                sleep(RETRY_NANOS);
            }
        }
    }

    /** Calls an error handler, and never throws. */
    static void report(Consumer<Throwable> handler, Throwable cause) {
        try {
            handler.accept(cause);
        } catch (Throwable failure) {
            try {
                LOGGER.error("an error handler failed on {}", cause, failure);
            } catch (Throwable ignored) {
                // The heap is too full even for logging. The thread must still go on running the other agents.
            }
        }
    }

    private static void join(Thread thread) {
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        restoreInterrupt(interrupted);
    }

    static void restoreInterrupt(boolean interrupted) {
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** An agent's place in a pool. The agent is resting, ready, running or removed. */
    public final class Handle implements AutoCloseable {
        private final Agent agent;
        private final long maxSleepNanos;
        private final Consumer<Throwable> onError;

        /**
         * Whether another call of {@code doWork} is certain to come, unless the agent is removed. False while the agent
         * rests. Cleared only just before such a call, so whoever sees it set needs no lock.
         */
        private volatile boolean signalled;

        /** Whether the next call of {@code doWork} is the last. */
        private volatile boolean closing;

        /** The thread that is inside {@link #turn}, or null. */
        private volatile @Nullable Thread runner;

        // The agent's place in the queues. Written only under the pool's lock.
        private boolean resting;
        private boolean removed;
        long readyNanos;
        long dueNanos;
        int timerIndex = Timers.NONE;

        @Nullable
        Handle next;

        // The outcome of the latest turn. Accessed only by the thread that has taken the agent from the ready queue.
        private long turnEndNanos;
        private long restNanos;
        private boolean finished;
        private @Nullable Throwable thrown;

        private Handle(Agent agent, long maxSleepNanos, Consumer<Throwable> onError) {
            this.agent = agent;
            this.maxSleepNanos = maxSleepNanos;
            this.onError = onError;
        }

        /** Ensures that the agent checks for work again. Any thread may call this after it has queued work. */
        public void wake() {
            // The agents' queues use only release writes. Without a full fence, the read below could be reordered
            // before the caller's write, and the wake-up could be lost.
            VarHandle.fullFence();
            if (!signalled) {
                long now = clock.nanoTime();
                synchronized (lock) {
                    signal(this, now);
                }
            }
        }

        /**
         * Runs one turn, and never throws. Returns whether it has cleared the thread's interrupt flag.
         *
         * @param helping whether the thread is not the pool's own; it then leaves a failure for the next turn to report
         */
        boolean turn(boolean helping) {
            boolean interrupted = false;
            runner = Thread.currentThread();
            try {
                long start = clock.nanoTime();
                turnEndNanos = start;
                boolean busy = thrown == null;
                while (busy && !finished && turnEndNanos - start < TURN_NANOS) {
                    // The flag would close any file that the agent uses on this thread.
                    interrupted |= Thread.interrupted();
                    signalled = false;
                    VarHandle.fullFence();
                    finished = closing;
                    busy = agent.doWork(turnEndNanos) != 0;
                    turnEndNanos = clock.nanoTime();
                }
                if (busy) {
                    signalled = true;
                } else if (!finished && thrown == null) {
                    restNanos = Math.max(0, Math.min(agent.restNanos(turnEndNanos), untilPoll(turnEndNanos)));
                }
            } catch (Throwable cause) {
                thrown = cause;
            }
            interrupted |= Thread.interrupted();
            if (thrown != null) {
                signalled = true;
                finished = !helping;
                if (finished) {
                    report(onError, thrown);
                }
            }
            runner = null;
            return interrupted;
        }

        /**
         * Returns the time until the next multiple of the longest sleep. Agents with the same limit thus become ready
         * together, and share one wake-up of a thread.
         */
        private long untilPoll(long now) {
            return maxSleepNanos >= FOREVER_NANOS ? FOREVER_NANOS : maxSleepNanos - Math.floorMod(now, maxSleepNanos);
        }

        /**
         * Removes the agent after one last call of {@code doWork}, and waits for that call. It does not wait inside the
         * agent's own turn, or on the only thread that is left to make the call. For an {@link ApplicationAgent} the
         * wait is limited to five seconds, after which the agent is abandoned.
         */
        @Override
        public void close() {
            long now = clock.nanoTime();
            synchronized (lock) {
                closing = true;
                signal(this, now);
            }
            awaitRemoval(now + closeTimeoutNanos);
        }

        private void awaitRemoval(long deadlineNanos) {
            if (timesOut(deadlineNanos) && agent instanceof ApplicationAgent application) {
                application.abandon();
                Thread thread = runner;
                LOGGER.warn(
                        "closing does not wait any longer for {}, which is at {}",
                        agent.name(),
                        thread == null ? "the queue for a thread" : List.of(thread.getStackTrace()));
            }
        }

        /** Waits for the agent's removal where that cannot deadlock, and returns true if the time limit ends the wait. */
        private boolean timesOut(long deadlineNanos) {
            synchronized (lock) {
                int own = isOwnThread() ? 1 : 0;
                Thread current = Thread.currentThread();
                if (current.equals(runner) || current.equals(timekeeper) || closingThreads + own == maxThreads) {
                    return false;
                }
                boolean interrupted = false;
                closingThreads += own;
                try {
                    while (!removed) {
                        long leftNanos = FOREVER_NANOS;
                        if (agent instanceof ApplicationAgent application) {
                            leftNanos = application.isAbandoned() ? 0 : deadlineNanos - clock.nanoTime();
                        }
                        if (leftNanos <= 0) {
                            return true;
                        }
                        try {
                            TimeUnit.NANOSECONDS.timedWait(lock, leftNanos);
                        } catch (InterruptedException e) {
                            interrupted = true;
                        }
                    }
                    return false;
                } finally {
                    closingThreads -= own;
                    restoreInterrupt(interrupted);
                }
            }
        }
    }
}
