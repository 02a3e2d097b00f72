package dev.coracle.node.internal.pool;

import dev.coracle.node.Agent;
import dev.coracle.node.Clock;
import dev.coracle.node.internal.base.Logging;
import java.lang.invoke.VarHandle;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules many agents (background workers) with one ready queue and one timer queue. A <em>turn</em> is one
 * uninterrupted run of an agent. At most one thread runs an agent at a time, and each turn happens-before the next.
 * Callers first queue their work and then wake the agent, which guarantees another call of {@code doWork}.
 *
 * <p>Waking and scheduling agents allocates no memory, so a full heap cannot lose a wake-up. The lock is a monitor for
 * the same reason.
 */
public abstract sealed class AgentPool permits Rounds, GrowingPool {
    /** A time span that stands for "no limit", and is small enough for differences of times not to overflow. */
    public static final long FOREVER_NANOS = Long.MAX_VALUE / 4;

    private static final long TURN_NANOS = 1_000_000;
    private static final Logger LOGGER = LoggerFactory.getLogger(Logging.NAME);

    final Clock clock;

    /** Guards the fields below, and is notified when an agent is removed. Never held while an agent or handler runs. */
    final Object lock = new Object();

    /**
     * The agents' timers, with capacity for one per agent. Waking an agent does not cancel its timer, because the timer
     * usually remains correct.
     */
    private final Timers timers = new Timers();

    /** The number of agents that have not been removed. */
    private int agents;

    /** The head of the ready queue, which is linked through {@link Handle#next}. */
    @Nullable
    Handle first;

    private @Nullable Handle last;

    private BooleanSupplier dispatchesLater = () -> false;

    AgentPool(Clock clock) {
        this.clock = clock;
    }

    /** Assigns a thread to the agents that are ready. The caller must hold the lock. */
    abstract void dispatch();

    /**
     * Lets a thread make many agents ready before a pool thread is woken. Otherwise the pool thread would preempt the
     * caller for each agent, and then go back to sleep.
     *
     * @param condition true for a thread that is certain to call {@link #dispatchReady} soon
     */
    public final void dispatchLaterIf(BooleanSupplier condition) {
        synchronized (lock) {
            dispatchesLater = condition;
        }
    }

    /** Assigns a thread to the ready agents, if there are any. */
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
     * Adds an agent, and makes it ready for its first turn.
     *
     * @param maxSleepNanos the longest time between two turns, or {@link #FOREVER_NANOS}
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

    /** Takes the agent that has been ready longest. The caller holds the lock, and must {@link #settle} the agent. */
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
     * Removes, requeues or suspends an agent after it has run. The caller must hold the lock, and must ensure that a
     * thread checks the ready queue and the timers afterward.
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

    /** Returns the time until the next timer, or {@link #FOREVER_NANOS}. The caller holds the lock. */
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
                // The heap is too full even for logging. The thread must still go on running the other agents.
            }
        }
    }

    /** An agent's registration in a pool. The agent is sleeping, ready, running or removed. */
    public final class Handle {
        private final Agent agent;
        private final long maxSleepNanos;
        private final Consumer<Throwable> onError;

        /**
         * Whether another call of {@code doWork} is guaranteed, unless the agent is removed. False while the agent
         * sleeps. The flag is cleared only just before such a call, so a thread that sees it set can skip the lock.
         */
        private volatile boolean signalled;

        /** Whether the next call of {@code doWork} is the last. */
        private volatile boolean finishing;

        /** Whether no further call of {@code doWork} may begin. */
        private volatile boolean withdrawn;

        /**
         * The thread that has taken the agent from the ready queue and has not yet returned it to the pool. Written
         * under the lock.
         */
        private volatile @Nullable Thread runner;

        // Written only under the pool's lock.
        private boolean resting;
        private boolean removed;
        private boolean awaited;
        long readyNanos;
        long dueNanos;
        int timerIndex = Timers.NONE;

        @Nullable
        Handle next;

        // The outcome of the agent's latest run. Accessed only by the thread that runs the agent.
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
            // The agents' queues use only release writes. Without a full fence, the read below could be reordered
            // before the caller's write, and the wake-up could be lost.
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
         * Calls {@code doWork} until it finds nothing to do, a millisecond has passed, or it was called {@code maxCalls}
         * times. Never throws.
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
         * Returns the time until the next multiple of the agent's maximum sleep time. Agents with the same maximum thus
         * become ready together, and share one thread wake-up.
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
         * Waits until no other thread runs the agent or will run it. Call this after {@link #finish} or
         * {@link #withdraw}; after {@code withdraw} it needs no free pool thread. The wait is uninterruptible, and
         * preserves the interrupt flag.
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
