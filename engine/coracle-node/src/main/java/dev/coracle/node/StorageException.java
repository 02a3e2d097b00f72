package dev.coracle.node;

/**
 * A failure of the storage, such as a disk error, a damaged file or a directory that is already in use. The message
 * says what happened and what to do next. The store must not be used afterwards, and the node stops without retrying.
 */
public class StorageException extends Exception {
    private static final long serialVersionUID = 1L;

    /** Creates an exception whose message says what happened and what to do next. */
    public StorageException(String message) {
        super(message);
    }

    /** Creates an exception with the underlying error, and a message that says what happened and what to do next. */
    public StorageException(String message, Throwable cause) {
        super(message, cause);
    }

    /**
     * Returns true if a failed {@link LogStore#read} may succeed later, for example because the process ran out of file
     * descriptors. Unlike after other storage failures, the store then remains usable, and the node retries the read
     * after a backoff.
     */
    public boolean isTemporary() {
        return false;
    }
}
