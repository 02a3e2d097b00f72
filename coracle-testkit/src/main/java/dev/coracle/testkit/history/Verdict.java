package dev.coracle.testkit.history;

/** Whether {@link LinearizabilityChecker} found a history to be linearizable. */
public enum Verdict {
    /** There is an order of the operations that explains all outputs. */
    LINEARIZABLE,
    /** No order of the operations explains all outputs. */
    NOT_LINEARIZABLE,
    /**
     * The checker gave up after its maximum number of search states, so it is not known whether the history is
     * linearizable.
     */
    GAVE_UP
}
