package dev.coracle.testkit.internal.base;

/** An exception that simulates a bug in the application's code. */
public final class SimulatedBugException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;
}
