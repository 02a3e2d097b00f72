package dev.coracle.node;

/**
 * A worker, such as a node's log writer, that has no thread of its own. Its caller drives it by calling {@link #doWork}
 * repeatedly. In production each worker is given a thread. The simulator calls all workers on one thread, in an order
 * that it chooses.
 */
public interface Agent {
    /**
     * Does the work that is available, and returns without waiting for more.
     *
     * @param nowNanos the current monotonic time
     * @return the amount of work done; 0 means that the caller may sleep until this worker is woken
     */
    int doWork(long nowNanos);

    /**
     * Returns how long the caller may sleep after {@link #doWork} found nothing to do, unless it is woken earlier. By
     * default there is no limit.
     */
    default long restNanos(long nowNanos) {
        return Long.MAX_VALUE;
    }

    /** Returns this worker's name, which is used in its thread's name and in log messages. */
    String name();

    /**
     * Sets the callback that wakes this worker's thread. Any thread may run the callback when there is new work. This
     * method is called once, before the first {@link #doWork}.
     */
    void onWork(Runnable wakeUp);

    /**
     * Sets a callback that runs this worker on the calling thread. A thread that has queued work for this worker, and
     * is otherwise idle, may call it instead of the wake-up callback from {@link #onWork}. That avoids the cost of
     * waking this worker's own thread.
     *
     * <p>This method is called at most once, before the first {@link #doWork}. A worker that may block, on a disk or in
     * application code, must ignore the callback, as the default implementation does.
     */
    default void onHelp(Runnable help) {}

    /** Returns a worker that never has any work. */
    static Agent idle(String name) {
        return new Agent() {
            @Override
            public int doWork(long nowNanos) {
                return 0;
            }

            @Override
            public String name() {
                return name;
            }

            @Override
            public void onWork(Runnable wakeUp) {}
        };
    }
}
