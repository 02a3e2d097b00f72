package dev.coracle.benchmarks;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;

/** The clock of a client that keeps a schedule, and its ways to wait. Tests give one that takes no time. */
public interface Waiter {
    /** Real time. */
    Waiter REAL = new Waiter() {
        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public void sleep(long nanos) {
            LockSupport.parkNanos(nanos);
        }

        @Override
        public void await(Future<?> answer, long nanos) throws InterruptedException {
            try {
                answer.get(nanos, TimeUnit.NANOSECONDS);
            } catch (ExecutionException | TimeoutException e) {
                // The caller looks at the future.
            }
        }
    };

    /** The time, as {@link System#nanoTime}. */
    long nanoTime();

    /** Waits for so long, or less. */
    void sleep(long nanos);

    /** Waits until a future has ended in any way, but no longer than so long. */
    void await(Future<?> answer, long nanos) throws InterruptedException;
}
