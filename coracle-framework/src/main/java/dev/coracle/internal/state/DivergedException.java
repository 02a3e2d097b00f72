package dev.coracle.internal.state;

/** This member applied different entries than the others. The message gives the index, the hashes and advice. */
public final class DivergedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    DivergedException(String message) {
        super(message);
    }
}
