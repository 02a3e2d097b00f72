package dev.coracle.internal.member;

import dev.coracle.internal.base.Logging;
import dev.coracle.internal.future.StopFuture;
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
 * Runs the callbacks of {@code Raft.stopped}, and lets {@code close} wait for them: the process ends as soon as a
 * shutdown hook that closes a member returns.
 */
final class StopCallbacks {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);
    private static final long PATIENCE_MILLIS = 5_000;
    private static final long POLL_MILLIS = 50;

    /**
     * The thread for whose callbacks each closing thread of the process waits. Callbacks may close each other's members.
     * Has no cycles. Guarded by itself.
     */
    private static final Map<Thread, Thread> WAITS_FOR = new HashMap<>();

    private final CountDownLatch finished = new CountDownLatch(1);

    /** The thread that runs the callbacks; null before the member is down and after they have returned. */
    private volatile @Nullable Thread runner;

    /** Called by the thread that will call {@link #run}, before anybody learns that the member is down. */
    void begin() {
        runner = Thread.currentThread();
    }

    void run(StopFuture stopped) {
        try {
            stopped.settle();
        } finally {
            runner = null;
            finished.countDown();
        }
    }

    /** Waits for the callbacks of a member that is down, for a limited time, unless they are waiting for the caller. */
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
                    "closing does not wait any longer for a callback of stopped(), which is at {}",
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

    /** Returns false if {@code running} is the calling thread or waits for it. */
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

    /** A callback that calls {@link System#exit} never returns, and waits for the hook that may be closing the member. */
    private static boolean isExiting(Thread thread) {
        return Stream.of(thread.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals(Runtime.class.getName())
                        && frame.getMethodName().equals("exit"));
    }
}
