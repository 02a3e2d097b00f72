package dev.coracle.server.internal.memstore;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Replaces or deletes the value at a key, if a condition holds.
 *
 * @param key a u64
 * @param value the new value; null deletes the old one
 * @param condition null for none; otherwise {@link #ABSENT}, {@link #PRESENT}, or the {@link #tag} of the value that must be
 *     there
 */
record Change(long key, @Nullable String value, @Nullable String condition) implements MapCommand {
    /** There is no value at the key. */
    static final String ABSENT = "";

    /** There is a value at the key. */
    static final String PRESENT = "*";

    private static final int TAG_BYTES = 16;

    /** Tells a value from others: the beginning of its SHA-256, in hex. */
    static String tag(String value) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(value.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(Arrays.copyOf(hash, TAG_BYTES));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }

    /** Whether the condition holds. */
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
