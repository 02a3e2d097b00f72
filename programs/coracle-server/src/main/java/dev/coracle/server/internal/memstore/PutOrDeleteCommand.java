package dev.coracle.server.internal.memstore;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * A command that sets or deletes the value of a key, optionally only if a condition holds.
 *
 * @param key an unsigned 64-bit integer
 * @param value the new value, or null to delete the key
 * @param condition null for no condition; otherwise {@link #ABSENT}, {@link #PRESENT}, or the hash ({@link #tag}) of
 *     the expected value
 */
record PutOrDeleteCommand(
        long key, @Nullable String value, @Nullable String condition) implements MapCommand {
    /** The {@code condition} that requires the key to have no value. */
    static final String ABSENT = "";

    /** The condition that the key has a value. */
    static final String PRESENT = "*";

    private static final int TAG_BYTES = 16;

    /** Returns a value's entity tag: a prefix of its SHA-256 hash, in hexadecimal. */
    static String tag(String value) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(value.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(Arrays.copyOf(hash, TAG_BYTES));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }

    /** Checks whether the condition holds for the key's current value, which is null if there is none. */
    boolean fits(@Nullable String present) {
        if (condition == null) {
            return true;
        }
        return switch (condition) {
            case ABSENT -> present == null;
            case PRESENT -> present != null;
            default -> present != null && tag(present).equals(condition);
        };
    }

    @Override
    public String toString() {
        return "Change(" + Long.toUnsignedString(key) + ", " + quoted(value) + ", if " + quoted(condition) + ")";
    }

    private static String quoted(@Nullable String text) {
        return text == null ? "none" : '"' + text + '"';
    }
}
