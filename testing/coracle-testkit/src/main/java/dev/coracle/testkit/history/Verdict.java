package dev.coracle.testkit.history;

/** Whether {@link LinearizabilityChecker} found a history to be linearizable. */
public enum Verdict {
    /**
     * The history is linearizable: running its operations one at a time, in some order that respects real time, gives
     * the outputs that the clients received.
     */
    LINEARIZABLE,
    /**
     * The history is not linearizable: no order of its operations that respects real time gives the outputs that the
     * clients received.
     */
    NOT_LINEARIZABLE,
    /**
     * It is not known whether the history is linearizable. The checker gave up because its search reached the limit on
     * the number of states to explore.
     */
    GAVE_UP
}
