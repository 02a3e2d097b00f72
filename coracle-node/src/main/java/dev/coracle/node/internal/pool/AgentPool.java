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
 * Schedules many agents with one queue of ready agents and one queue of timers. At most one thread runs an agent at a
 * time, and each of its turns happens before the next. Callers first queue their work and then wake the agent;
 * {@code doWork} is then called again.
 *
 * <p>Waking and scheduling agents allocates nothing, so a full heap cannot lose a wake-up. For the same reason the lock
 * is a monitor.
 */
public abstract sealed class AgentPool permits Rounds, GrowingPool {
    /** A time span that stands for "no limit", and is small enough for differences of times not to overflow. */
    public static final long FOREVER_NANOS = Long.MAX_VALUE / 4;

    private static final long TURN_NANOS = 1_000_000;
    private static final Logger LOGGER = LoggerFactory.getLogger(Logging.NAME);

    final Clock clock;

    /** Guards the fields below, and is notified when an agent is removed. Never held while an agent or handler runs. */
    final Object lock = new Object();

    /** Has room for all agents. An agent has at most one timer. Waking it leaves the timer, which usually stays right. */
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

    /** Finds a thread for the agents that are ready. The caller holds the lock. */
    abstract void dispatch();

    /**
     * Lets a thread make many agents ready before another one is woken, which would otherwise take the processor from it for each
     * agent, and go back to sleep.
     *
     * @param condition true for a thread that is certain to call {@link #dispatchReady} soon
     */
    public final void dispatchLaterIf(BooleanSupplier condition) {
        synchronized (lock) {
            dispatchesLater = condition;
        }
    }

    /** Finds a thread if any agent is ready. */
    public final void dispatchReady() {
        synchronized (lock) {
            if (first != null) {
                dispatch();
            }
        }
    }

    /** Sees to it that an agent that has become ready gets a thread. The caller holds the lock. */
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

    /** Ensures that the agent checks for work again, and tells whether it has joined the queue. Needs the lock. */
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
     * Removes an agent after its turn, queues it again, or lets it rest. The caller holds the lock, and must see to it
     * that a thread looks at both queues afterwards.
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

    /** Signals the next agent whose time has come, and tells whether there was one. The caller holds the lock. */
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

    /** An agent's place in a pool. The agent is resting, ready, running or removed. */
    public final class Handle {
        private final Agent agent;
        private final long maxSleepNanos;
        private final Consumer<Throwable> onError;

        /**
         * Whether another call of {@code doWork} is certain to come, unless the agent is removed. False while the agent
         * rests. Cleared only just before such a call, so whoever sees it set needs no lock.
         */
        private volatile boolean signalled;

        /** Whether the next call of {@code doWork} is the last. */
        private volatile boolean finishing;

        /** Whether no further call of {@code doWork} may begin. */
        private volatile boolean withdrawn;

        /** The thread that has taken the agent from the ready queue and not settled it yet. Written under the lock. */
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

        // The outcome of the latest turn. Accessed only by the runner.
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

        /** Like {@link #wake()}, but without {@code dispatch} the caller must see to it that the queue is served. */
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
         * Returns the time until the next multiple of the longest sleep. Agents with the same limit thus become ready
         * together, and share one wake-up of a thread.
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
         * After {@link #finish} or {@link #withdraw}, waits until no other thread runs the agent or will run it. After
         * {@code withdraw} this needs no free thread. An interrupt does not end the wait, and is kept.
         */
        public void awaitEnd() {
            awaitEnd(clock.nanoTime() + FOREVER_NANOS);
        }

        /** Like {@link #awaitEnd()}, but returns false at the deadline. */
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
