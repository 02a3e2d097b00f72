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
 * A thread that runs one agent. When the agent is idle, the thread spins for a few microseconds, and then sleeps until
 * it is woken or its sleep time ends. Waking a sleeping thread is expensive, so a running thread is only signalled. A
 * thread that has queued work and is otherwise idle can also call {@link #help} to run the agent itself, while the
 * agent's own thread keeps sleeping.
 *
 * <p>The thread that currently runs the agent is called its owner. One atomic state variable ensures that there is at
 * most one owner, and that no wake-up is lost: callers queue work before they signal, and a signalled owner must run
 * another turn before it may sleep.
 */
public final class AgentRunner implements AutoCloseable {
    /**
     * How often an idle thread spins before it sleeps. The spin outlasts a hand-off between two running threads, but is
     * shorter than a wake-up.
     */
    private static final int SPINS = 64;

    /** How many turns a thread runs in {@link #help} before it leaves the remaining work to the agent's own thread. */
    private static final int MAX_HELPER_TURNS = 4;

    /**
     * Other agents sleep this many times longer than the loop. The loop must wake for ticks, while the others are woken
     * when work arrives.
     */
    private static final int IDLE_FACTOR = 20;

    /**
     * The longest sleep of an agent other than the loop. Agents must poll, because nothing wakes them when a full disk
     * has room again.
     */
    private static final long MAX_IDLE_NANOS = 1_000_000_000;

    /** How long {@link #close} waits for a thread that is running application code. */
    private static final long CLOSE_TIMEOUT_MILLIS = 5_000;

    private static final Logger LOGGER = LoggerFactory.getLogger(RaftNode.class);

    /** State: no thread is running the agent, and the agent's own thread sleeps. */
    private static final int ASLEEP = 0;

    /** State: some thread is running the agent. */
    private static final int RUNNING = 1;

    /** State: some thread is running the agent, and work may have arrived that the current turn has not seen. */
    private static final int SIGNALLED = 2;

    /** State: the agent is reserved for its own thread, which is waking up. */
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

    /**
     * The shortest {@link Agent#restNanos} that helping threads have seen since the agent's own thread went to sleep.
     * Accessed only by the thread that is running the agent.
     */
    private long restNanos = Long.MAX_VALUE;

    /**
     * The time at which the agent's sleeping thread wakes up by itself. Accessed only by the thread that is running the
     * agent.
     */
    private long wakesNanos;

    /**
     * The exception that the agent threw inside {@link #help}, or null. The agent's own thread reports it. Accessed
     * only by the thread that is running the agent.
     */
    private @Nullable Throwable thrown;

    /**
     * The foreign thread that is running this agent in {@link #help}, or null. {@link #close} uses it to avoid waiting
     * for itself. It need not be volatile, because a thread only compares it with itself.
     */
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
     * Starts a thread that runs an agent.
     *
     * @param name the thread's name
     * @param maxSleepNanos the longest time that the thread sleeps; for a node's loop, at most one tick
     * @param onError called on the new thread if the agent throws; the thread then ends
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
     * Starts a thread for each of a node's agents, named after the node and the agent. The loop's thread sleeps for at
     * most half a tick.
     *
     * @return a handle whose {@code close} stops the node, ends the threads, and waits for them as {@link #close} does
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
            // Run each agent once more, since it may have been given work after its thread had ended.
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
                // Clear the interrupt flag, which application code may have set. It would keep this thread from
                // sleeping, and would close any file that an agent uses on this thread.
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
            // One last turn handles the work that was queued before the runner was closed.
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
     * Chooses how long the agent's thread sleeps. If the agent asked a helping thread for an early turn, it will
     * probably ask again. The sleep is then kept equally short, because a longer one would need a wake-up each time.
     */
    private long planSleep() {
        long now = clock.nanoTime();
        long nanos = Math.min(maxSleepNanos, Math.min(restNanos, agent.restNanos(now)));
        restNanos = Long.MAX_VALUE;
        wakesNanos = now + nanos;
        return nanos;
    }

    /**
     * Records how long the agent may stay idle, and tells whether its sleeping thread will wake by itself within that
     * time.
     */
    private boolean mayRest() {
        long now = clock.nanoTime();
        long nanos = agent.restNanos(now);
        restNanos = Math.min(restNanos, nanos);
        long leftNanos = wakesNanos - now;
        // A wake-up time in the past proves nothing: the thread may have found a helper running the agent, and gone
        // back to sleep.
        return nanos == Long.MAX_VALUE || (leftNanos > 0 && leftNanos <= nanos);
    }

    /**
     * Marks the agent as not running, and returns true. Returns false instead if new work was signalled during the last
     * turn.
     */
    private boolean release() {
        return STATE.compareAndSet(this, RUNNING, ASLEEP);
    }

    /**
     * Sleeps until this thread may run the agent: either it was woken, or the time is up and no other thread is running
     * the agent.
     */
    private void sleep(long nanos) {
        LockSupport.parkNanos(this, nanos);
        while (state != WAKING && !STATE.compareAndSet(this, ASLEEP, RUNNING)) {
            // Another thread is running the agent, and may be relying on this thread's timed wake-up. Signal that
            // thread, so that it hands the agent back when it is done.
            wake();
            LockSupport.parkNanos(this, nanos);
        }
    }

    /**
     * Makes the agent run another turn, and wakes its thread if that sleeps. Any thread may call this after it has
     * queued work.
     */
    public void wake() {
        // The queues publish work with ordered writes. Without a fence, the read of the state below could be reordered
        // before such a write.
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
     * Runs a few turns of the agent on the calling thread, and leaves any remaining work to the agent's own thread. If
     * another thread is already running the agent, this method only calls {@link #wake}.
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
            // The runner was closed meanwhile, and its thread is waiting to run the agent's last turn.
            LockSupport.unpark(thread);
        }
    }

    /**
     * Ends the thread after one more turn of its agent, and waits for the thread unless the agent itself is the caller.
     * For a node's applier and snapshot writer, the wait is limited to five seconds. A thread that is still inside the
     * state machine is then abandoned, and ends when the state machine returns.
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
