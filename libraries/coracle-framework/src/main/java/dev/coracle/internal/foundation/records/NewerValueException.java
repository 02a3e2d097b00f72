package dev.coracle.internal.foundation.records;

import org.jspecify.annotations.Nullable;

/** Signals that a value has a subtype, constant or field that the reader lacks, but that a later version may have. */
public class NewerValueException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    public NewerValueException(String text) {
        super(text);
    }

    /** Returns the exception that a codec has wrapped in {@code failure} to name the enclosing fields, or null. */
    public static @Nullable NewerValueException in(Throwable failure) {
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth <= 2 * BinaryValueWriter.MAX_DEPTH; depth++) {
            if (cause instanceof NewerValueException newer) {
                return newer;
            }
            cause = cause.getClass() == IllegalArgumentException.class ? cause.getCause() : null;
        }
        return null;
    }
}
