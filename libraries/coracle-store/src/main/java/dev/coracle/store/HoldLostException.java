package dev.coracle.store;

/**
 * Thrown if a lock, permit or election leadership was lost while this process held it. Another process may have
 * acquired it in the meantime.
 */
public final class HoldLostException extends IllegalMonitorStateException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message, for example in a test double. */
    public HoldLostException(String message) {
        super(message);
    }
}
