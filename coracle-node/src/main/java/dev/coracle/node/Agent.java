package dev.coracle.node;

/**
 * A task that does its work in short steps, called turns, and has no thread of its own. In production each agent is
 * given a thread. The simulator calls all agents on one thread, in an order that it chooses.
 */
public interface Agent {
    /**
     * Runs one turn: does the work that is available, and returns without waiting for more.
     *
     * @param nowNanos the current monotonic time
     * @return the amount of work done; 0 means that the caller may sleep until the agent is woken
     */
    int doWork(long nowNanos);

    /**
     * Returns how long the caller may sleep after a turn that did no work, unless the agent is woken earlier. By
     * default there is no limit.
     */
    default long restNanos(long nowNanos) {
        return Long.MAX_VALUE;
    }

    /** Returns the agent's name, which is used in its thread's name and in log messages. */
    String name();

    /**
     * Sets the callback that wakes this agent. Any thread may run the callback when there is new work. This method is
     * called once, before the first turn.
     */
    void onWork(Runnable wakeUp);

    /**
     * Sets a callback that may run this agent directly on the calling thread, which avoids waking another thread. A
     * node's thread uses it in place of the {@link #onWork} callback when it has just queued work and is otherwise
     * idle.
     *
     * <p>This method is called at most once, before the first turn. An agent whose turns may block, on a disk or in
     * application code, must ignore the callback, as the default does.
     */
    default void onHelp(Runnable help) {}

    /** Returns an agent that never has any work. */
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
