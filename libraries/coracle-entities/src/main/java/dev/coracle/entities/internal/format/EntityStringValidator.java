package dev.coracle.entities.internal.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.coracle.entities.Page;
import dev.coracle.node.text.LogText;
import java.util.Objects;

/** Validates names, keys and page limits, and makes the application's strings safe for messages and logs. */
public final class EntityStringValidator {
    public static final int MAX_KEY_BYTES = 256;
    public static final int MAX_REASON_CHARS = 500;

    private EntityStringValidator() {}

    public static String name(String field, String name) {
        if (!isName(name)) {
            throw new IllegalArgumentException(
                    field + ": " + quoted(name)
                            + " must have 1 to 100 ASCII letters, digits, dots, hyphens and underscores, and begin with a letter or digit");
        }
        return name;
    }

    /** Follows the rule for the names of groups and topics. A regular expression is too slow for every message. */
    private static boolean isName(String name) {
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            boolean isPunctuation = c == '.' || c == '_' || c == '-';
            if (isPunctuation ? i == 0 : c >= 0x80 || !Character.isLetterOrDigit(c)) {
                return false;
            }
        }
        return !name.isEmpty() && name.length() <= 100;
    }

    public static String entityKey(String key) {
        checkKey("key", key, 1);
        return key;
    }

    public static void checkKey(String field, String key, int minBytes) {
        if (Objects.requireNonNull(key, field).length() >= minBytes && key.length() <= MAX_KEY_BYTES && isAscii(key)) {
            return;
        }
        byte[] bytes = key.getBytes(UTF_8);
        if (bytes.length < minBytes || bytes.length > MAX_KEY_BYTES) {
            throw new IllegalArgumentException(
                    field + ": " + quoted(key) + " has " + bytes.length + " bytes, must have " + minBytes + " to "
                            + MAX_KEY_BYTES + "; use an id, or a hash of a longer text");
        }
        if (!new String(bytes, UTF_8).equals(key)) {
            throw new IllegalArgumentException(
                    field + ": " + quoted(key) + " has half of a surrogate pair, and must be valid Unicode");
        }
    }

    private static boolean isAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) >= 0x80) {
                return false;
            }
        }
        return true;
    }

    public static void checkLimit(int limit) {
        if (limit < 1 || limit > Page.MAX_LIMIT) {
            throw new IllegalArgumentException(
                    "limit: " + limit + " must be from 1 to " + Page.MAX_LIMIT + "; read more in several pages");
        }
    }

    /** Returns the beginning of a string in quotes, without control characters. */
    public static String quoted(String text) {
        return '"' + LogText.oneLine(shortened(text, 64)) + '"';
    }

    /** Truncates a string. The result is valid Unicode, so it can always be encoded. */
    public static String shortened(String text, int maxChars) {
        return new String(
                (text.length() <= maxChars ? text : text.substring(0, maxChars - 3) + "...").getBytes(UTF_8), UTF_8);
    }

    /**
     * Describes a throwable by its class, message and top stack frame. Returns only the class name if the throwable's
     * own methods throw.
     */
    public static String describe(Throwable thrown) {
        try {
            StackTraceElement[] trace = thrown.getStackTrace();
            return shortened(thrown + (trace.length == 0 ? "" : ", at " + trace[0]), MAX_REASON_CHARS);
        } catch (Throwable unprintable) {
            return thrown.getClass().getName();
        }
    }
}
