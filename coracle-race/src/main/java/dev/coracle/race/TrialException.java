package dev.coracle.race;

/** A trial that gave no samples; the message says whose and why. */
public final class TrialException extends Exception {
    private static final long serialVersionUID = 1;

    public TrialException(String message) {
        super(message);
    }
}
