package dev.coracle.race;

/** Signals that a system under test failed to produce a measurement. The message names the system and the reason. */
public final class BenchmarkFailedException extends Exception {
    private static final long serialVersionUID = 1;

    public BenchmarkFailedException(String message) {
        super(message);
    }
}
