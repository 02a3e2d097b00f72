package dev.coracle;

/**
 * Identifies a {@link ClientSession}, so that the session can be resumed in another process or after a restart.
 *
 * @param index the log index at which the session was opened, which is unique within its cluster
 * @param nonce a random number that distinguishes the session from one with the same index in a re-created cluster
 */
public record SessionId(long index, long nonce) {
    /** Returns this ID as two hexadecimal numbers separated by a dot, the format that {@link #parse} accepts. */
    @Override
    public String toString() {
        return Long.toHexString(index) + "." + Long.toHexString(nonce);
    }

    /**
     * Parses a session ID in the format of {@link #toString}.
     *
     * @throws IllegalArgumentException if the string is not a valid session ID
     */
    public static SessionId parse(String text) {
        int point = text.indexOf('.');
        try {
            return new SessionId(
                    Long.parseUnsignedLong(text, 0, Math.max(0, point), 16),
                    Long.parseUnsignedLong(text, point + 1, text.length(), 16));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(
                    "session: \"" + text + "\" must be two hexadecimal numbers separated by a dot", e);
        }
    }
}
