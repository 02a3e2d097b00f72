package dev.coracle.internal.request;

/**
 * Background work that a leader starts automatically, without a request. The work is paused before a leadership
 * transfer, because the new leader would otherwise suspect unfinished work of having crashed its predecessor.
 */
public interface LeaderBackgroundWork {
    /**
     * Pauses the work, and calls {@code onHeld} whenever no work is in progress. If the state machine hangs,
     * {@code onHeld} is never called.
     */
    void hold(Runnable onHeld);

    /** Ends the pause that was started with the same {@code onHeld} callback. */
    void release(Runnable onHeld);
}
