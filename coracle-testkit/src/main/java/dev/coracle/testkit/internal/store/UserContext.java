package dev.coracle.testkit.internal.store;

import dev.coracle.testkit.Invariant;

/**
 * Gives the simulated clients of a store access to the simulation: its clock, its event log, and the reporting of
 * violations.
 */
public interface UserContext {
    /** Returns the true simulated time, which is free of the drift and the jumps of the hosts' clocks. */
    long nowNanos();

    /**
     * Counts one more client operation, and tells whether to perform it. A run that is being shrunk or replayed may
     * skip some operations.
     */
    boolean admitsOperation();

    /** Adds a line to the simulation's event log. */
    void note(String text);

    /**
     * Records a violation, which ends the run after the current event. It does not throw, because futures and watches
     * would swallow the exception.
     */
    void violated(Invariant invariant, String text);
}
