package dev.coracle.benchmarks;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;

/** The clock and the waiting methods of a load generator. Tests substitute an implementation with simulated time. */
public interface LoadGeneratorClock {
    /** The implementation that uses real time. */
    LoadGeneratorClock REAL = new LoadGeneratorClock() {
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
                // Ignore: the caller inspects the future itself.
            }
        }
    };

    /** Returns a monotonic time in nanoseconds, like {@link System#nanoTime}. */
    long nanoTime();

    /** Sleeps for at most {@code nanos} nanoseconds. */
    void sleep(long nanos);

    /** Waits until a future completes, normally or not, or until {@code nanos} nanoseconds have passed. */
    void await(Future<?> answer, long nanos) throws InterruptedException;
}
