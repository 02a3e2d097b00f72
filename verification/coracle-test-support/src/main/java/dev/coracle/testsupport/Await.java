package dev.coracle.testsupport;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Lets a test wait for a condition by polling it. */
public final class Await {
    /** The time limit for any wait in a test. It is generous, because only a failing test reaches it. */
    public static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static final long MIN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long MAX_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private Await() {}

    /** Waits until the condition is true. Fails after {@link #TIMEOUT}, or if the thread is interrupted. */
    public static void until(Callable<Boolean> condition) {
        until("the condition", condition);
    }

    /**
     * Waits until the condition is true. Throws an {@code AssertionError} that includes {@code description} if
     * {@link #TIMEOUT} passes first, or if the thread is interrupted.
     */
    public static void until(String description, Callable<Boolean> condition) {
        long startNanos = System.nanoTime();
        while (!evaluate(description, condition)) {
            if (!pause(startNanos)) {
                throw new AssertionError("timed out waiting for: " + description);
            }
        }
    }

    /** Retries assertions until they pass. Throws their last failure after {@link #TIMEOUT} or an interrupt. */
    public static void untilAsserted(Runnable assertions) {
        long startNanos = System.nanoTime();
        while (true) {
            try {
                assertions.run();
                return;
            } catch (AssertionError e) {
                if (!pause(startNanos)) {
                    throw e;
                }
            }
        }
    }

    private static boolean evaluate(String description, Callable<Boolean> condition) {
        try {
            return condition.call();
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new AssertionError("failed while waiting for: " + description, e);
        }
    }

    /** Pauses for a tenth of the time waited so far, and returns whether the wait may continue. */
    private static boolean pause(long startNanos) {
        long waitedNanos = System.nanoTime() - startNanos;
        LockSupport.parkNanos(Math.max(MIN_INTERVAL_NANOS, Math.min(waitedNanos / 10, MAX_INTERVAL_NANOS)));
        return waitedNanos < TIMEOUT.toNanos() && !Thread.currentThread().isInterrupted();
    }
}
