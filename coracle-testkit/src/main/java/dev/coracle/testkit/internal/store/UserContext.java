package dev.coracle.testkit.internal.store;

import dev.coracle.testkit.Invariant;

/** The simulation, as the users of a store and their checks see it. */
public interface UserContext {
    /** The true time, which no process knows. */
    long nowNanos();

    /** Numbers the next operation, and tells whether this run includes it. */
    boolean admitsOperation();

    /** Adds a line to the diary. */
    void note(String text);

    /** Ends the run after the present step. It does not throw, since futures and watches would swallow that. */
    void violated(Invariant invariant, String text);
}
