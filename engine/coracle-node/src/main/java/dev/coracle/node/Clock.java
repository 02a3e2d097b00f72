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
}
