package dev.coracle.testkit.history;

/** Whether an operation took effect, as far as the client that called it knows. */
public enum Outcome {
    /** The operation took effect at some time between its call and its return, and its output is known. */
    OK,
    /** The operation certainly did not take effect, and never will. */
    FAILED,
    /**
     * The client timed out or is still waiting. The operation may have taken effect already, may take effect later, or
     * may never take effect.
     */
    UNKNOWN
}
