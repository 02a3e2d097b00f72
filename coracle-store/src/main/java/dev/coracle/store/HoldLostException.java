package dev.coracle.store;

/** A lock or an election was lost while this process held it, so another process may have had it meanwhile. */
public final class HoldLostException extends IllegalMonitorStateException {
    private static final long serialVersionUID = 1L;

    /** A loss, for example in a test double. */
    public HoldLostException(String message) {
        super(message);
    }
}
