package dev.coracle.internal.state.machine;

/**
 * Signals that this member has applied different entries than the others. The message includes the index, the hashes
 * and advice for the operator.
 */
public final class StateDivergedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    StateDivergedException(String message) {
        super(message);
    }
}
