package dev.coracle.testkit.internal.base;

/** An {@link Error} that simulates a bug in the application's code. */
public final class SimulatedBugError extends StackOverflowError {
    private static final long serialVersionUID = 1L;
}
