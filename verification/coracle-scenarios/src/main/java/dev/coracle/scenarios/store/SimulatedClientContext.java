package dev.coracle.scenarios.store;

import dev.coracle.testkit.Invariant;

/**
 * Gives the simulated clients of a store access to the simulation: its clock, its event log, and the reporting of
 * violations.
 */
public interface SimulatedClientContext {
    /** Returns the true simulated time, which is free of the drift and the jumps of the hosts' clocks. */
    long nowNanos();

    /**
     * Counts a client's next operation, and returns whether the client should perform it. The result is always true,
     * except in reruns that leave out operations to make a failure easier to study.
     */
    boolean admitsOperation();

    /** Adds a line to the simulation's event log. */
    void note(String text);

    /**
     * Records that an invariant was violated. The run fails once the current simulated event has finished. This method
     * does not throw, because callers often run in callbacks of futures or watches, which swallow exceptions.
     */
    void violated(Invariant invariant, String text);
}
