package dev.coracle.codec;

/** Thrown if bytes cannot be decoded. The message names the field, its value and the violated constraint. */
public final class CodecException extends Exception {
    private static final long serialVersionUID = 1L;

    /** The input offset at which the error was detected. */
    private final int offset;

    /**
     * Creates an exception for invalid input at the given offset.
     *
     * @param field the field's name in its schema
     * @param offset the number of input bytes that had been read when the error was detected
     * @param complaint a description of the value and the violated constraint
     */
    public CodecException(String field, int offset, String complaint) {
        super(field + " at byte " + offset + ": " + complaint);
        this.offset = offset;
    }

    /** Returns the number of input bytes that had been read when the error was detected. */
    public int offset() {
        return offset;
    }
}
