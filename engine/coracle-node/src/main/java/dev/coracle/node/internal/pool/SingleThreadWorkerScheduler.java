package dev.coracle.node.internal.pool;

import dev.coracle.node.Agent;
import dev.coracle.node.Clock;
import dev.coracle.node.transport.FlushBatcher;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs many agents (background workers) in rounds on one thread. A round runs each agent that was ready at its start,
 * and then performs one shared action, such as a network flush or a disk sync. An agent counts as running until that
 * action has finished. This class is itself an agent.
 */
public final class SingleThreadWorkerScheduler extends WorkerScheduler implements Agent {
    /**
     * The maximum number of {@code doWork} calls for each worker in one round. The second call usually confirms that
     * the worker is idle, so that it need not be scheduled for the next round.
     */
    private static final int CALLS_PER_TURN = 2;

    /** The process counts as busy if one scheduling round runs more than this many workers. */
    private static final int BUSY_AGENTS = 4;

    private static final long BUSY_NANOS = 10_000_000;

    /**
     * The minimum time from the start of a busy scheduling round to the start of the next round. During the pause more
     * workers become ready, and can then share one disk sync.
     */
    static final long PACE_NANOS = 500_000;

    /**
     * The time that each worker in a scheduling round adds to the minimum interval before the next round. The interval
     * is capped at {@link #MAX_PACE_NANOS}.
     */
    private static final long AGENT_PACE_NANOS = 25_000;

    private static final long MAX_PACE_NANOS = 5_000_000;

    /**
     * The process counts as overloaded if scheduling rounds that run many workers take up more than
     * {@code 1 / OVERLOAD_DIVISOR} of the elapsed time.
     */
    private static final int OVERLOAD_DIVISOR = 12;

    /**
     * The process counts as overloaded once the leaky bucket that measures its load ({@link #loadUntilNanos}) would
     * take this long to drain. The periodic ticks of idle Raft groups do not reach this threshold.
     */
    private static final long OVERLOAD_NANOS = 50_000_000;

    private final String name;
    private final boolean acceptsHelp;
    private final Runnable endOfRound;
    private final Consumer<Throwable> onError;

    private volatile Runnable wakeUp = () -> {};

    /**
     * The time until which only this scheduler's own thread may run the workers. Normally a thread that queues work may
     * run them itself. In a busy process, that would keep such threads from their own work and cause many small
     * flushes.
     */
    private volatile long busyUntilNanos;

    /**
     * Whether the scheduler is pausing until {@link #resumeNanos}. A worker that becomes ready during the pause does
     * not wake the scheduler's thread. This field and {@code resumeNanos} are guarded by the scheduler's lock.
     */
    private boolean pausing;

    private long resumeNanos;

    /**
     * The recent load, expressed as the time at which a leaky bucket would be empty. Each round with many agents adds
     * {@link #OVERLOAD_DIVISOR} times its duration, so a time further in the future means a higher load. This field and
     * {@code overloaded} are accessed only by the thread that is running a round.
     */
    private long loadUntilNanos;

    private boolean overloaded;

    /**
     * The thread that is running the agents of the current round, or null. It need not be volatile, because threads
     * only check whether it is the current thread.
     */
    private @Nullable Thread givesTurns;

    /**
     * The action that runs the ready workers after work has been queued. It runs them on the calling thread if that is
     * allowed, and otherwise wakes this scheduler's own thread. If the caller is handling a batch in a
     * {@link FlushBatcher}, the workers run when that batch ends.
     */
    private volatile Runnable help = () -> wakeUp.run();

    /**
     * Creates a scheduler that has no agents yet.
     *
     * @param acceptsHelp whether a thread that queues work may run a round itself. If true, neither the agents nor
     *     {@code endOfRound} may block. If false, a round with many agents is followed by a short pause
     * @param onError called if {@code endOfRound} throws; later rounds still run
     */
    public SingleThreadWorkerScheduler(
            String name, Clock clock, boolean acceptsHelp, Runnable endOfRound, Consumer<Throwable> onError) {
        super(clock);
        this.name = name;
        this.acceptsHelp = acceptsHelp;
        this.endOfRound = endOfRound;
        this.onError = onError;
        this.busyUntilNanos = clock.nanoTime();
        this.loadUntilNanos = busyUntilNanos;
    }

    /**
     * Adds an agent like {@link #add}, and also gives the agent a callback through {@link Agent#onHelp}. A thread that
     * has queued work for the agent can invoke that callback. The thread then runs the next round itself if possible,
     * which saves waking this scheduler's dedicated thread.
     */
    public Handle addWithHelp(Agent agent, long maxSleepNanos, Consumer<Throwable> onAgentError) {
        Handle handle = new Handle(agent, maxSleepNanos, onAgentError);
        agent.onHelp(() -> {
            handle.wake(false);
            help();
        });
        start(handle);
        return handle;
    }

    /**
     * Adds an agent to the ready queue without waking any thread. The caller must then call {@link #help}, which starts
     * a round.
     */
    void queue(Handle handle) {
        handle.wake(false);
    }

    /**
     * Starts a round that runs the ready agents. The round runs on the calling thread if possible, and otherwise on
     * this scheduler's dedicated thread.
     */
    void help() {
        help.run();
    }

    /**
     * Returns whether the calling thread is currently running this scheduler's workers. If so, it will afterward run
     * the {@code endOfRound} action, such as a network flush.
     */
    public boolean isBeforeAction() {
        return Thread.currentThread().equals(givesTurns);
    }

    /**
     * Returns whether this scheduler is overloaded, meaning that rounds with many agents have recently taken up a large
     * share of the time. May be called only by an agent while it runs in a round.
     */
    public boolean isOverloaded() {
        return overloaded;
    }

    @Override
    void dispatch() {
        if (!pausing) {
            wakeUp.run();
        }
    }

    @Override
    public int doWork(long nowNanos) {
        Handle round;
        int count = 0;
        synchronized (lock) {
            pausing &= resumeNanos - nowNanos > 0;
            if (pausing) {
                return 0;
            }
            while (maybeFireTimer(nowNanos)) {}
            round = first;
            while (takeFirst() != null) {
                count++;
            }
            if (count > BUSY_AGENTS) {
                busyUntilNanos = nowNanos + BUSY_NANOS;
                pausing = !acceptsHelp;
                resumeNanos = nowNanos + Math.max(PACE_NANOS, Math.min(count * AGENT_PACE_NANOS, MAX_PACE_NANOS));
            }
        }
        if (round == null) {
            return 0;
        }
        overloaded = loadUntilNanos - nowNanos > OVERLOAD_NANOS;
        givesTurns = Thread.currentThread();
        for (Handle handle = round; handle != null; handle = handle.next) {
            handle.turn(CALLS_PER_TURN);
        }
        givesTurns = null;
        try {
            endOfRound.run();
        } catch (Throwable cause) {
            report(onError, cause);
        }
        if (count > BUSY_AGENTS) {
            addLoad(nowNanos, clock.nanoTime());
        }
        synchronized (lock) {
            while (round != null) {
                Handle next = round.next;
                settle(round);
                round = next;
            }
            return first == null ? 0 : 1;
        }
    }

    private void addLoad(long startNanos, long endNanos) {
        long aheadNanos = Math.max(0, loadUntilNanos - startNanos) + OVERLOAD_DIVISOR * (endNanos - startNanos);
        loadUntilNanos = startNanos + Math.min(aheadNanos, 2 * OVERLOAD_NANOS + endNanos - startNanos);
    }

    @Override
    public long restNanos(long nowNanos) {
        synchronized (lock) {
            long nanos = pausing ? Math.max(0, resumeNanos - nowNanos) : untilTimer(nowNanos);
            return nanos >= FOREVER_NANOS ? Long.MAX_VALUE : nanos;
        }
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public void onWork(Runnable newWakeUp) {
        wakeUp = newWakeUp;
    }

    @Override
    public void onHelp(Runnable runRound) {
        if (!acceptsHelp) {
            return;
        }
        FlushBatcher.Flush round = new FlushBatcher.Flush() {
            @Override
            public void flush() {
                wakeUp.run();
            }

            @Override
            public void flushAtEnd() {
                (busyUntilNanos - clock.nanoTime() > 0 ? wakeUp : runRound).run();
            }
        };
        help = () -> {
            if (!FlushBatcher.deferBehindOthers(round)) {
                round.flushAtEnd();
            }
        };
    }
}
