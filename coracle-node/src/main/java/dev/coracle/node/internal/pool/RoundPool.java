package dev.coracle.node.internal.pool;

import dev.coracle.node.Agent;
import dev.coracle.node.Clock;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A pool of one thread that runs rounds. A round gives a turn to every agent that was ready at its start, and then runs
 * one action for all of them, such as a flush or a sync. Closing an agent also waits for the end of its last round.
 *
 * <p>A thread that helps one agent runs all ready agents. So agents that may block must not share a pool with agents
 * that accept {@link Agent#onHelp}.
 */
public final class RoundPool extends AgentPool {
    private final Runnable endOfRound;

    /** The thread that is running a round, or null. Guarded by the lock. */
    private @Nullable Thread owner;

    /** Whether a helper has left work behind, so that the next round belongs to the pool's thread. Guarded by the lock. */
    private boolean handedOver;

    private RoundPool(ThreadFactory threads, Clock clock, Runnable endOfRound, Consumer<Throwable> onError) {
        super(threads, clock, 1, CLOSE_TIMEOUT_NANOS, onError);
        this.endOfRound = endOfRound;
    }

    /**
     * Starts a pool.
     *
     * @param endOfRound runs after the turns of each round, on the same thread
     * @param onError called if {@code endOfRound} or the pool itself throws, possibly on a helping thread; the pool
     *     goes on
     */
    public static RoundPool start(
            ThreadFactory threads, Clock clock, Runnable endOfRound, Consumer<Throwable> onError) {
        RoundPool pool = new RoundPool(threads, clock, endOfRound, onError);
        pool.timekeeper.start();
        return pool;
    }

    @Override
    void offerHelp(Agent agent, Handle handle) {
        agent.onHelp(() -> help(handle));
    }

    /**
     * Wakes an agent, and runs one round on the calling thread unless a round is running. Any remaining work is left to
     * the pool's thread.
     */
    private void help(Handle handle) {
        long now = clock.nanoTime();
        Handle round;
        synchronized (lock) {
            if (owner != null || handedOver || closed) {
                signal(handle, now);
                return;
            }
            // With an owner, the signal does not wake the pool's thread.
            owner = Thread.currentThread();
            signal(handle, now);
            round = takeAll();
            if (round == null) {
                owner = null;
                return;
            }
        }
        run(round, true);
    }

    @Override
    boolean keepTime() {
        long now = clock.nanoTime();
        Handle round = null;
        long sleepNanos;
        synchronized (lock) {
            sleepNanos = fireTimers(now);
            if (owner == null && first != null) {
                owner = timekeeper;
                handedOver = false;
                round = takeAll();
            } else if (owner == null && closed) {
                return false;
            } else {
                planSleep(now, sleepNanos);
            }
        }
        if (round == null) {
            sleep(sleepNanos);
        } else {
            run(round, false);
        }
        return true;
    }

    private void run(Handle round, boolean helping) {
        boolean interrupted = false;
        try {
            for (Handle handle = round; handle != null; handle = handle.next) {
                interrupted |= handle.turn(helping);
            }
            endOfRound.run();
        } catch (Throwable cause) {
            report(onPoolError, cause);
        }
        synchronized (lock) {
            Handle handle = round;
            while (handle != null) {
                Handle next = handle.next;
                settle(handle);
                handle = next;
            }
            owner = null;
            if (helping && (first != null || closed)) {
                handedOver = true;
                wakeTimekeeper();
            }
        }
        // The interrupt may have been meant for the helping thread's own work.
        restoreInterrupt(helping && interrupted);
    }

    @Override
    void dispatch() {
        if (owner == null) {
            wakeTimekeeper();
        }
    }

    @Override
    boolean isOwnThread() {
        return Thread.currentThread().equals(owner);
    }
}
