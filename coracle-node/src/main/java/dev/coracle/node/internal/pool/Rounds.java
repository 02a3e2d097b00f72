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
    /** The second call usually finds nothing to do, which saves a further round. */
    private static final int CALLS_PER_TURN = 2;

    /** A round of more agents than this shows that the host is busy. */
    private static final int BUSY_AGENTS = 4;

    private static final long BUSY_NANOS = 10_000_000;

    /** The least time from the start of a large round to that of the next, so that more agents share one action. */
    static final long PACE_NANOS = 1_500_000;

    /** That time is longer after a very large round: this much for each agent, up to a maximum. */
    private static final long AGENT_PACE_NANOS = 100_000;

    private static final long MAX_PACE_NANOS = 5_000_000;

    /** Large rounds overload the host if they take more than one part in so many of the time. */
    private static final int OVERLOAD_DIVISOR = 12;

    /** How far {@link #loadUntilNanos} is ahead in an overload. The rounds of idle groups' ticks stay well below this. */
    private static final long OVERLOAD_NANOS = 50_000_000;

    private final String name;
    private final boolean acceptsHelp;
    private final Runnable endOfRound;
    private final Consumer<Throwable> onError;

    private volatile Runnable wakeUp = () -> {};

    /** Until then nobody helps. Long rounds would keep helpers from their own work, and many short ones cost a flush each. */
    private volatile long busyUntilNanos;

    /**
     * Whether no round may start before {@link #resumeNanos}. This agent's rest ends then, so nobody needs to wake it. Both
     * are guarded by the lock.
     */
    private boolean pausing;

    private long resumeNanos;

    /**
     * Each large round moves this time on by a multiple of its duration, so it runs ahead of the clock during an overload.
     * Used only by the thread that runs a round, like the next field.
     */
    private long loadUntilNanos;

    private boolean overloaded;

    /** The thread that is giving the agents their turns, or null. A thread only checks whether the value is itself. */
    private @Nullable Thread givesTurns;

    /** Lets the caller run a round, now or at the end of its {@link Burst}. Only wakes if that was never offered. */
    private volatile Runnable help = () -> wakeUp.run();

    /**
     * Creates rounds without agents.
     *
     * @param acceptsHelp whether other threads may run a round; if so, neither agents nor action may block. If not, a
     *     large round is followed by a short pause.
     * @param onError called if {@code endOfRound} throws; the rounds go on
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

    /** Like {@link #add}, and lets those who {@linkplain Agent#onHelp help} the agent run a round. */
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

    /** Tells whether the calling thread is in a round, and has yet to run the action at its end. */
    public boolean isBeforeAction() {
        return Thread.currentThread().equals(givesTurns);
    }

    /** Tells an agent during its turn whether large rounds have recently taken much of the time. */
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
