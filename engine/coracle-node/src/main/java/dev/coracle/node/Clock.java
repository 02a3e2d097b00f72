package dev.coracle.node;

/** A source of time. Any thread may read it. */
@FunctionalInterface
public interface Clock {
    /** Returns the nanoseconds since an arbitrary origin. The value is monotonic and unrelated to wall-clock time. */
    long nanoTime();

    /**
     * Returns the wall-clock time in milliseconds since 1970. It may be wrong or jump backwards, so consensus never
     * depends on it. The default converts {@link #nanoTime} to milliseconds.
     */
    default long timeMillis() {
        return nanoTime() / 1_000_000;
    }

    /**
     * Returns the nanoseconds for which the current thread has run, since an arbitrary origin. The default returns
     * {@link #nanoTime}, as if the thread never waited.
     */
    default long threadCpuNanos() {
        return nanoTime();
    }
}
