package dev.coracle.node;

import dev.coracle.node.internal.apply.Applier;
import dev.coracle.node.internal.base.ApplicationAgent;
import dev.coracle.node.internal.loop.Loop;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that runs one agent. Idle, it spins for a few microseconds and then sleeps until it is woken or its time is
 * up. Waking a sleeping thread is what costs, so a running one is never woken; and a thread that brings work and has
 * nothing better to do can {@link #help}: it runs the agent itself while the agent's own thread sleeps on.
 *
 * <p>Whoever runs the agent owns it. One word says who, so that two never do, and that no wake-up is lost: work is
 * queued first and signalled then, and an owner that was signalled cannot rest without looking again.
 */
public final class AgentRunner implements AutoCloseable {
    /** Longer than a hand-off between two running threads takes, shorter than a wake-up. */
    private static final int SPINS = 64;

    /** How many turns a helper takes before it leaves the rest to the agent's own thread. */
    private static final int MAX_HELPER_TURNS = 4;

    /** How many times longer than the loop, which keeps time, the other agents sleep: they are woken for their work. */
    private static final int IDLE_FACTOR = 20;

    /** The longest of these sleeps: nobody wakes an agent when a full disk has room again. */
    private static final long MAX_IDLE_NANOS = 1_000_000_000;

    /** How long closing waits for application code. */
    private static final long CLOSE_TIMEOUT_MILLIS = 5_000;

    private static final Logger LOGGER = LoggerFactory.getLogger(RaftNode.class);

    /** Nobody owns the agent, and its thread sleeps. */
    private static final int ASLEEP = 0;

    /** Somebody runs it. */
    private static final int RUNNING = 1;

    /** Somebody runs it, and there may be work that this turn has not seen. */
    private static final int SIGNALLED = 2;

    /** It was handed to its thread, which wakes up. */
    private static final int WAKING = 3;

    private static final VarHandle STATE;

    static {
        try {
            STATE = MethodHandles.lookup().findVarHandle(AgentRunner.class, "state", int.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private final Agent agent;
    private final Clock clock;
    private final long maxSleepNanos;
    private final Consumer<Throwable> onError;
    private final Thread thread;
    private volatile int state = RUNNING;
    private volatile boolean closed;

    /** How long the agent's thread may sleep, as the agent said to those who helped since that thread slept. The owner's. */
    private long restNanos = Long.MAX_VALUE;

    /** When the agent's thread wakes by itself. The owner's. */
    private long wakesNanos;

    /** What the agent threw while another thread helped. Belongs to the owner. */
    private @Nullable Throwable thrown;

    /** The thread that helps. Only of interest to that thread itself. */
    private @Nullable Thread helper;

    private AgentRunner(String name, Agent agent, Clock clock, long maxSleepNanos, Consumer<Throwable> onError) {
        this.agent = agent;
        this.clock = clock;
        this.maxSleepNanos = maxSleepNanos;
        this.onError = onError;
        this.thread = new Thread(this::run, name);
        thread.setDaemon(true);
    }

    /**
     * Starts a thread for an agent.
     *
     * @param name the thread's name
     * @param maxSleepNanos how long it sleeps at most; for the loop not more than a tick
     * @param onError hears of what the agent threw, on its thread, which ends then
     */
    public static AgentRunner start(
            String name, Agent agent, Clock clock, long maxSleepNanos, Consumer<Throwable> onError) {
        AgentRunner runner = new AgentRunner(name, agent, clock, maxSleepNanos, onError);
        agent.onWork(runner::wake);
        agent.onHelp(runner::help);
        if (agent instanceof Applier applier) {
            applier.onRealThread();
        }
        runner.thread.start();
        return runner;
    }

    /**
     * Starts a thread for each of a node's agents, named after node and agent. The loop's sleeps half a tick at most.
     *
     * @return what stops the node, ends the threads, and waits for them as {@link #close} does
     */
    public static AutoCloseable startAll(RaftNode node, NodeConfig config, Clock clock, Consumer<Throwable> onError) {
        List<AgentRunner> runners = new ArrayList<>();
        long loopNanos = Math.max(1, config.tickNanos() / 2);
        for (Agent agent : node.agents()) {
            long maxSleepNanos = agent instanceof Loop ? loopNanos : Math.min(IDLE_FACTOR * loopNanos, MAX_IDLE_NANOS);
            String name = "coracle-" + Long.toUnsignedString(node.id()) + "-" + agent.name();
            runners.add(start(name, agent, clock, maxSleepNanos, onError));
        }
        return () -> {
            node.close();
            runners.forEach(AgentRunner::close);
            // What one agent handed to another that had ended already.
            for (Agent agent : node.agents()) {
                if (!(agent instanceof ApplicationAgent application && application.isAbandoned())) {
                    agent.doWork(clock.nanoTime());
                }
            }
        };
    }

    private void run() {
        try {
            while (!closed) {
                // An interrupt, by foreign code for example that an agent ran, would close the files of another agent's
                // turn on this thread, and keep it from sleeping.
                Thread.interrupted();
                state = RUNNING;
                if (agent.doWork(clock.nanoTime()) != 0 || spinUntilSignalled()) {
                    continue;
                }
                long sleepNanos = planSleep();
                if (release()) {
                    sleep(sleepNanos);
                    if (thrown != null) {
                        onError.accept(thrown);
                        return;
                    }
                }
            }
            // What was queued before the end.
            agent.doWork(clock.nanoTime());
        } catch (Throwable cause) {
            onError.accept(cause);
        }
    }

    private boolean spinUntilSignalled() {
        for (int i = 0; i < SPINS && state == RUNNING; i++) {
            Thread.onSpinWait();
        }
        return state != RUNNING;
    }

    /**
     * How long to sleep. Where an agent that others helped wanted attention soon, it will again: to sleep for longer would
     * cost a wake-up each time.
     */
    private long planSleep() {
        long now = clock.nanoTime();
        long nanos = Math.min(maxSleepNanos, Math.min(restNanos, agent.restNanos(now)));
        restNanos = Long.MAX_VALUE;
        wakesNanos = now + nanos;
        return nanos;
    }

    /** Notes how long the agent may rest now, and tells whether its thread wakes by itself until then. */
    private boolean mayRest() {
        long now = clock.nanoTime();
        long nanos = agent.restNanos(now);
        restNanos = Math.min(restNanos, nanos);
        long leftNanos = wakesNanos - now;
        // A time that is over says nothing: the thread may have gone back to sleep, as another one ran the agent.
        return nanos == Long.MAX_VALUE || (leftNanos > 0 && leftNanos <= nanos);
    }

    /** Gives the agent up, unless there may be work that nobody has seen. */
    private boolean release() {
        return STATE.compareAndSet(this, RUNNING, ASLEEP);
    }

    /** Sleeps until this thread owns the agent: it was handed over, or the time is up and nobody runs it. */
    private void sleep(long nanos) {
        LockSupport.parkNanos(this, nanos);
        while (state != WAKING && !STATE.compareAndSet(this, ASLEEP, RUNNING)) {
            // The one who helps may just have counted on this thread to wake by itself, and hands the agent over now.
            wake();
            LockSupport.parkNanos(this, nanos);
        }
    }

    /** Wakes the thread if it sleeps. Any thread may call, after it has queued the work. */
    public void wake() {
        // Queues publish by ordered writes, which a later read may overtake.
        VarHandle.fullFence();
        for (int seen = state; seen == ASLEEP || seen == RUNNING; seen = state) {
            if (STATE.compareAndSet(this, seen, seen == ASLEEP ? WAKING : SIGNALLED)) {
                if (seen == ASLEEP) {
                    LockSupport.unpark(thread);
                }
                return;
            }
        }
    }

    /**
     * The same for a thread that may run the agent: takes some turns at once if nobody else does, and leaves what is left
     * then to the agent's thread.
     */
    public void help() {
        VarHandle.fullFence();
        if (state != ASLEEP || !STATE.compareAndSet(this, ASLEEP, RUNNING)) {
            wake();
            return;
        }
        boolean done = false;
        helper = Thread.currentThread();
        try {
            for (int i = 0; i < MAX_HELPER_TURNS && !done; i++) {
                done = agent.doWork(clock.nanoTime()) == 0;
            }
        } catch (Throwable cause) {
            thrown = cause;
            done = false;
        }
        helper = null;
        if (!done || !mayRest() || !release()) {
            state = WAKING;
            LockSupport.unpark(thread);
        } else if (closed) {
            // Its end waits for the agent.
            LockSupport.unpark(thread);
        }
    }

    /**
     * Ends the thread after one more turn of its agent, and waits for it unless the agent itself calls. For a node's applier and
     * snapshot writer it waits five seconds at most: the thread is then left in the state machine, and ends when that returns.
     */
    @Override
    public void close() {
        closed = true;
        LockSupport.unpark(thread);
        boolean interrupted = false;
        Thread current = Thread.currentThread();
        boolean within = current.equals(thread) || current.equals(helper);
        while (!within && thread.isAlive()) {
            try {
                thread.join(CLOSE_TIMEOUT_MILLIS);
                if (thread.isAlive() && agent instanceof ApplicationAgent application) {
                    application.abandon();
                    LOGGER.warn(
                            "closing does not wait any longer for thread {}, which is at {}",
                            thread.getName(),
                            List.of(thread.getStackTrace()));
                    break;
                }
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
