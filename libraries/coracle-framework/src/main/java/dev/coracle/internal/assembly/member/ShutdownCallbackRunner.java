package dev.coracle.internal.assembly.member;

import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.future.MemberShutdownFuture;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the callbacks of the {@code Raft.stopped} future, and lets {@code close} wait until they have finished. The wait
 * matters when a JVM shutdown hook closes the member: without it, the process could exit in the middle of a callback.
 */
final class ShutdownCallbackRunner {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);
    private static final long PATIENCE_MILLIS = 5_000;
    private static final long POLL_MILLIS = 50;

    /**
     * Maps each thread that is closing a member to the callback thread that it waits for. Callbacks may close each
     * other's members, so a wait that would form a cycle is skipped. The map is its own lock.
     */
    private static final Map<Thread, Thread> WAITS_FOR = new HashMap<>();

    private final CountDownLatch finished = new CountDownLatch(1);

    /**
     * The thread that runs the callbacks. Null before the member has stopped, and after the callbacks have returned.
     */
    private volatile @Nullable Thread runner;

    /**
     * Registers the current thread as the one that will call {@link #run}. Must be called before any other thread can
     * learn that the member has stopped.
     */
    void begin() {
        runner = Thread.currentThread();
    }

    void run(MemberShutdownFuture stopped) {
        try {
            stopped.settle();
        } finally {
            runner = null;
            finished.countDown();
        }
    }

    /**
     * Waits a limited time for the callbacks of {@code Raft.stopped} to finish. To avoid a deadlock, returns
     * immediately if a callback is itself waiting for the calling thread.
     */
    void await() {
        Thread running = runner;
        if (running == null || !tryRegisterWait(running)) {
            return;
        }
        boolean interrupted = false;
        try {
            for (long waited = 0; waited < PATIENCE_MILLIS; waited += POLL_MILLIS) {
                try {
                    if (finished.await(POLL_MILLIS, TimeUnit.MILLISECONDS) || isExiting(running)) {
                        return;
                    }
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
            LOG.warn(
                    "shutdown stopped waiting for a callback of stopped(), which is at {}",
                    List.of(running.getStackTrace()));
        } finally {
            synchronized (WAITS_FOR) {
                WAITS_FOR.remove(Thread.currentThread());
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Records that the calling thread waits for {@code running}. Returns false instead if that would deadlock, because
     * {@code running} is the calling thread or waits for it.
     */
    private static boolean tryRegisterWait(Thread running) {
        Thread self = Thread.currentThread();
        synchronized (WAITS_FOR) {
            for (Thread next = running; next != null; next = WAITS_FOR.get(next)) {
                if (next.equals(self)) {
                    return false;
                }
            }
            WAITS_FOR.put(self, running);
            return true;
        }
    }

    /**
     * Returns whether a thread is inside {@link System#exit}. Waiting for such a thread is pointless, because it never
     * returns and is itself waiting for the shutdown hooks, one of which may be closing this member.
     */
    private static boolean isExiting(Thread thread) {
        return Stream.of(thread.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals(Runtime.class.getName())
                        && frame.getMethodName().equals("exit"));
    }
}
