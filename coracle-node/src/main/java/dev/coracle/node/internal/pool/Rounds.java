package dev.coracle.node.internal.pool;

import dev.coracle.node.Agent;
import dev.coracle.node.Clock;
import dev.coracle.node.transport.Burst;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An agent that runs other agents in rounds. A round gives a turn to every agent that was ready at its start, and then
 * runs one action for all of them, such as a flush or a sync. An agent counts as running until that action has ended.
 */
public final class Rounds extends AgentPool implements Agent {
    /**
     * The maximum number of {@code doWork} calls per agent and round. The second call usually finds no work, which
     * saves another round.
     */
    private static final int CALLS_PER_TURN = 2;

    /** A round of more agents than this shows that the host is busy. */
    private static final int BUSY_AGENTS = 4;

    private static final long BUSY_NANOS = 10_000_000;

    /**
     * The minimum time between the start of a large round and the start of the next, so that more agents share one
     * flush or sync.
     */
    static final long PACE_NANOS = 1_500_000;

    /**
     * The minimum time between rounds per agent, up to a maximum. It lengthens the interval after a very large round.
     */
    private static final long AGENT_PACE_NANOS = 100_000;

    private static final long MAX_PACE_NANOS = 5_000_000;

    /** The host counts as overloaded if large rounds take more than {@code 1 / OVERLOAD_DIVISOR} of the time. */
    private static final int OVERLOAD_DIVISOR = 12;

    /**
     * The host counts as overloaded when {@link #loadUntilNanos} is this far ahead of the clock. Rounds that only tick
     * idle groups stay well below this.
     */
    private static final long OVERLOAD_NANOS = 50_000_000;

    private final String name;
    private final boolean acceptsHelp;
    private final Runnable endOfRound;
    private final Consumer<Throwable> onError;

    private volatile Runnable wakeUp = () -> {};

    /**
     * The time until which other threads do not run rounds themselves. Long rounds would keep those threads from their
     * own work, and many short rounds would cost a flush each.
     */
    private volatile long busyUntilNanos;

    /**
     * Whether rounds are paused until {@link #resumeNanos}. This agent's sleep ends at that time, so it needs no
     * wake-up. Both fields are guarded by the lock.
     */
    private boolean pausing;

    private long resumeNanos;

    /**
     * Measures the load: each large round advances this time by a multiple of its duration, so it runs ahead of the
     * clock during an overload. This field and the next are used only by the thread that runs a round.
     */
    private long loadUntilNanos;

    private boolean overloaded;

    /**
     * The thread that is running the agents of the current round, or null. Not volatile, because a thread only compares
     * the value with itself.
     */
    private @Nullable Thread givesTurns;

    /**
     * Runs a round on the calling thread, immediately or at the end of its {@link Burst}. If that is not enabled, it
     * only wakes this agent's own thread.
     */
    private volatile Runnable help = () -> wakeUp.run();

    /**
     * Creates an instance without agents.
     *
     * @param acceptsHelp whether other threads may run a round. If so, neither the agents nor {@code endOfRound} may
     *     block. If not, a large round is followed by a short pause.
     * @param onError called if {@code endOfRound} throws; later rounds still run
     */
    public Rounds(String name, Clock clock, boolean acceptsHelp, Runnable endOfRound, Consumer<Throwable> onError) {
        super(clock);
        this.name = name;
        this.acceptsHelp = acceptsHelp;
        this.endOfRound = endOfRound;
        this.onError = onError;
        this.busyUntilNanos = clock.nanoTime();
        this.loadUntilNanos = busyUntilNanos;
    }

    /**
     * Adds an agent like {@link #add}, and lets a thread that {@linkplain Agent#onHelp offers to run} the agent run a
     * whole round.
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

    /** Makes an agent ready for the next round. The caller must call {@link #help} afterwards. */
    void queue(Handle handle) {
        handle.wake(false);
    }

    /** Ensures that a round follows, if possible on the calling thread. */
    void help() {
        help.run();
    }

    /** Checks whether the calling thread is running a round, and has not yet run the end-of-round action. */
    public boolean isBeforeAction() {
        return Thread.currentThread().equals(givesTurns);
    }

    /** Checks whether large rounds have recently taken much of the time. Only a running agent may call this. */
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
        Burst.Flush round = new Burst.Flush() {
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
            if (!Burst.deferBehindOthers(round)) {
                round.flushAtEnd();
            }
        };
    }
}
