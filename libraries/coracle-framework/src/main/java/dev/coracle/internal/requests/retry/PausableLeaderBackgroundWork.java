package dev.coracle.internal.requests.retry;

/**
 * Background work that a leader starts automatically, without a request. The work is paused before a leadership
 * transfer. Otherwise the new leader would find unfinished work, and would suspect that this work had crashed the
 * previous leader.
 */
public interface PausableLeaderBackgroundWork {
    /**
     * Pauses the background work: no new work is started. Calls {@code onHeld} once the work in progress has finished,
     * and may call it again during the pause. If the state machine hangs, {@code onHeld} is never called.
     */
    void hold(Runnable onHeld);

    /** Ends the pause that was started with the same {@code onHeld} callback. */
    void release(Runnable onHeld);

    /**
     * Stops starting tasks, and returns false while a planned transfer must wait for those that are running. Tasks
     * resume automatically a few election timeouts after the last call, so an abandoned transfer needs no cleanup.
     */
    boolean finishTasks();

    /** Lets tasks start again immediately, after a failed transfer. */
    void resumeTasks();

    /** Returns whether {@link #finishTasks} has recently returned false. */
    boolean awaitsTasks();
}
