package dev.coracle.raft;

/**
 * Thrown if a configuration change is invalid for the current configuration, which stays unchanged. The message matches
 * etcd's.
 */
public final class InvalidConfChangeException extends Exception {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public InvalidConfChangeException(String message) {
        super(message);
    }
}
