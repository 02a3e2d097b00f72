package dev.coracle.node;

import dev.coracle.node.internal.apply.StateMachineApplier;
import dev.coracle.node.internal.base.ApplicationCodeWorker;
import dev.coracle.node.internal.loop.RaftEventLoop;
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
 * A thread that runs one worker, an {@link Agent}, by calling its {@code doWork} repeatedly. When there is no work, the
 * thread spins for a few microseconds, and then sleeps until it is woken or its sleep time ends. Waking a thread is
 * expensive. So another thread that has queued work, and is otherwise idle, can call {@link #help} to run the worker
 * itself.
 *
 * <p>One atomic state variable ensures that at most one thread runs the worker at a time, and that no wake-up is lost.
 * Callers first queue their work and then signal it. After a signal, {@code doWork} is called again before the thread
 * may sleep.
 */
public final class AgentRunner implements AutoCloseable {
    /**
     * How many times an idle thread spins before it sleeps. The spinning lasts long enough for another running thread
     * to hand over new work, but is shorter than the time needed to wake a sleeping thread.
     */
    private static final int SPINS = 64;

    /**
     * The maximum number of {@code doWork} calls in one {@link #help}. Remaining work is left to this runner's thread.
     */
    private static final int MAX_HELPER_TURNS = 4;

    /**
     * How many times longer a node's background workers may sleep than its event loop. The workers are woken when work
     * arrives, whereas the event loop must wake up for every Raft tick.
     */
    private static final int IDLE_FACTOR = 20;

    /**
     * The longest sleep of a background worker, such as the log writer. Workers must poll, because nothing wakes them
     * when a full disk has room again.
     */
    private static final long MAX_IDLE_NANOS = 1_000_000_000;

    /** How long {@link #close} waits for a thread that is running application code. */
    private static final long CLOSE_TIMEOUT_MILLIS = 5_000;

    private static final Logger LOGGER = LoggerFactory.getLogger(RaftNode.class);

    /** State: this runner's thread sleeps, and no other thread is running its worker. */
    private static final int ASLEEP = 0;

    /** State: some thread is running the worker. */
    private static final int RUNNING = 1;

    /** State: some thread is running the worker, and must check for newly queued work before it stops. */
    private static final int SIGNALLED = 2;

    /** State: this runner's thread is waking up, and no other thread may start to run its worker. */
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
     * The shortest sleep that the worker has asked for after other threads ran it through {@link #help}.
     * {@link #planSleep} limits the next sleep of this runner's thread to this time, and then resets the field.
     * Accessed only by the thread that is running the worker.
     */
    private long restNanos = Long.MAX_VALUE;

    /**
     * The time at which this runner's sleeping thread wakes up by itself. Accessed only by the thread that is running
     * the worker.
     */
    private long wakesNanos;

    /**
     * An exception thrown by the worker while another thread ran it through {@link #help}, or null. This runner's
     * thread reports it. Accessed only by the thread that is running the worker.
     */
    private @Nullable Throwable thrown;

    /**
     * The thread that is currently running the worker through {@link #help}, or null. {@link #close} checks this field
     * so that it does not wait for its own caller, which would deadlock. The field need not be volatile, because each
     * thread only compares it with itself.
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
     * Starts a thread that calls {@code agent.doWork} repeatedly.
     *
     * @param name the thread's name
     * @param maxSleepNanos the longest time that the thread sleeps; for a node's event loop, at most one tick
     * @param onError called on the new thread if {@code agent} throws; the thread then ends
     */
    public static AgentRunner start(
            String name, Agent agent, Clock clock, long maxSleepNanos, Consumer<Throwable> onError) {
        AgentRunner runner = new AgentRunner(name, agent, clock, maxSleepNanos, onError);
        agent.onWork(runner::wake);
        agent.onHelp(runner::help);
        if (agent instanceof StateMachineApplier applier) {
            applier.onRealThread();
        }
        runner.thread.start();
        return runner;
    }

    /**
     * Starts a thread for each of a node's workers, named after the node and the worker. The event loop's thread sleeps
     * for at most half a tick.
     *
     * @return a handle whose {@code close} stops the node, ends the threads, and waits for them as {@link #close} does
     */
    public static AutoCloseable startAll(RaftNode node, NodeConfig config, Clock clock, Consumer<Throwable> onError) {
        List<AgentRunner> runners = new ArrayList<>();
        long loopNanos = Math.max(1, config.tickNanos() / 2);
        for (Agent agent : node.agents()) {
            long maxSleepNanos =
                    agent instanceof RaftEventLoop ? loopNanos : Math.min(IDLE_FACTOR * loopNanos, MAX_IDLE_NANOS);
            String name = "coracle-" + Long.toUnsignedString(node.id()) + "-" + agent.name();
            runners.add(start(name, agent, clock, maxSleepNanos, onError));
        }
        return () -> {
            node.close();
            runners.forEach(AgentRunner::close);
            // A worker may have queued work for another worker whose thread had already ended. Run each worker once
            // more to finish that work.
            for (Agent agent : node.agents()) {
                if (!(agent instanceof ApplicationCodeWorker application && application.isAbandoned())) {
                    agent.doWork(clock.nanoTime());
                }
            }
        };
    }

    private void run() {
        try {
            while (!closed) {
                // Clear the interrupt flag, which application code may have set. It would keep this thread from
                // sleeping, and would close any file that a worker uses on this thread.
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
            // One last call handles the work that was queued before the runner was closed.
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
     * Returns how long this runner's thread should sleep: at most until the worker next needs to run.
     *
     * <p>Meanwhile, another thread may run the worker through {@link #help}, and the worker may then set an earlier
     * timer. That thread would have to wake this one. To make that rare, sleep no longer than the shortest timer that
     * was set in recent {@code help} calls.
     */
    private long planSleep() {
        long now = clock.nanoTime();
        long nanos = Math.min(maxSleepNanos, Math.min(restNanos, agent.restNanos(now)));
        restNanos = Long.MAX_VALUE;
        wakesNanos = now + nanos;
        return nanos;
    }

    /**
     * Checks whether this runner's thread may keep sleeping after another thread has run the worker through
     * {@link #help}. The thread may keep sleeping if the worker has no timer pending, or if the sleep ends before that
     * timer is due. Also records the time until the worker's next timer in {@link #restNanos}.
     */
    private boolean mayRest() {
        long now = clock.nanoTime();
        long nanos = agent.restNanos(now);
        restNanos = Math.min(restNanos, nanos);
        long leftNanos = wakesNanos - now;
        // If the runner's planned wake-up time has passed, wake it explicitly. It may have woken at that time, found
        // the worker busy on this thread, and gone back to sleep.
        return nanos == Long.MAX_VALUE || (leftNanos > 0 && leftNanos <= nanos);
    }

    /**
     * Marks the worker as not running, and returns true. Returns false instead if new work was signalled while it ran.
     */
    private boolean release() {
        return STATE.compareAndSet(this, RUNNING, ASLEEP);
    }

    /**
     * Parks this thread until it is woken or the time is up. If another thread is running the worker through {@code help}, also waits for that thread to finish.
     */
    private void sleep(long nanos) {
        LockSupport.parkNanos(this, nanos);
        while (state != WAKING && !STATE.compareAndSet(this, ASLEEP, RUNNING)) {
            // The sleep time is over, but a helping thread is running the worker, so this thread must keep waiting.
            // Call wake(), so that the helping thread unparks this one when it is done.
            wake();
            LockSupport.parkNanos(this, nanos);
        }
    }

    /**
     * Ensures that the worker checks for work again, and wakes its thread if necessary. Any thread may call this after
     * it has queued work.
     */
    public void wake() {
        // The caller has just queued work, and the queues use only release writes. Without a full fence, the read of
        // this runner's state below could be reordered before that write, and the wake-up could be lost.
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
     * Runs the worker briefly on the calling thread, and leaves any remaining work to this runner's thread. If another
     * thread is already running the worker, this method only calls {@link #wake}.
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
            // The runner was closed meanwhile, and its thread is waiting to run the worker one last time.
            LockSupport.unpark(thread);
        }
    }

    /**
     * Ends the thread after one last call of {@code doWork}. Waits for the thread, unless called from inside
     * {@code doWork}. If the thread applies entries or writes snapshots, the wait is limited to five seconds. A thread
     * that is still inside the state machine is then abandoned, and ends when the state machine returns.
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
                if (thread.isAlive() && agent instanceof ApplicationCodeWorker application) {
                    application.abandon();
                    LOGGER.warn(
                            "shutdown stopped waiting for thread {}, which is at {}",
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
