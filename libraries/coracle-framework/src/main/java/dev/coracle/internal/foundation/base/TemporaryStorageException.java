package dev.coracle.internal.foundation.base;

import dev.coracle.node.StorageException;

/** A failure that has damaged nothing, such as a full disk. A host restarts the affected replica after a pause. */
public final class TemporaryStorageException extends StorageException {
    private static final long serialVersionUID = 1L;

    public TemporaryStorageException(String message) {
        super(message);
    }

    public TemporaryStorageException(String message, Throwable cause) {
        super(message, cause);
    }

    @Override
    public boolean isTemporary() {
        return true;
    }
}
