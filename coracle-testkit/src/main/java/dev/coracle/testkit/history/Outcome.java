package dev.coracle.testkit.history;

/** Whether an operation was done, as far as its client knows. */
public enum Outcome {
    /** The operation was done between its call and its return, and its output is known. */
    OK,
    /** The operation was certainly not done, and never will be. */
    FAILED,
    /** The client timed out or is still waiting. The operation may have been done, may be done later, or never. */
    UNKNOWN
}
