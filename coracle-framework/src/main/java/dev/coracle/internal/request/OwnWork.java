package dev.coracle.internal.request;

/** What a leader runs unasked. It is held before an orderly handover, since the successor would take unfinished work for the cause of a crash. */
public interface OwnWork {
    /** Holds the work, and calls {@code onHeld} whenever none of it is unfinished. A machine that hangs never gets there. */
    void hold(Runnable onHeld);

    /** Ends the hold that was begun with the same argument. */
    void release(Runnable onHeld);
}
