package dev.coracle.testkit.internal.store;

import dev.coracle.testkit.Invariant;

/** The services of the simulation that the users of a store and their checks need. */
public interface UserContext {
    /** Returns the true simulated time, which is free of the drift and the jumps of the hosts' clocks. */
    long nowNanos();

    /** Gives the next operation a number, and tells whether the plan of this run includes that number. */
    boolean admitsOperation();

    /** Adds a line to the simulation's diary. */
    void note(String text);

    /**
     * Records a violation, which ends the run after the current event. It does not throw, because futures and watches
     * would swallow the exception.
     */
    void violated(Invariant invariant, String text);
}
