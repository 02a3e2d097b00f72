package dev.coracle.node.text;

import java.util.Arrays;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Examines the application's text and exceptions, and makes them safe to log. They may quote a caller's input, which
 * could forge a line.
 */
public final class LogText {
    private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

    /** The limit on nested causes and suppressed exceptions, which may form a cycle. */
    private static final int MAX_DEPTH = 8;

    private LogText() {}

    /** Replaces each control character with a space. */
    public static String oneLine(String text) {
        return CONTROL.matcher(text).replaceAll(" ");
    }

    /**
     * Returns the throwable, or a copy without control characters if it has any, also in its causes and suppressed
     * exceptions. If the throwable's own methods throw, the copy has only the name of its class.
     */
    public static Throwable loggable(Throwable thrown) {
        return loggable(thrown, MAX_DEPTH);
    }

    private static Throwable loggable(Throwable thrown, int depth) {
        try {
            Throwable cause = thrown.getCause();
            Throwable safeCause = cause == null || depth == 0 ? null : loggable(cause, depth - 1);
            Throwable[] suppressed = Stream.of(thrown.getSuppressed())
                    .limit(depth)
                    .map(other -> loggable(other, depth / 2))
                    .toArray(Throwable[]::new);
            if (!CONTROL.matcher(thrown + " " + thrown.getMessage()).find()
                    && Objects.equals(cause, safeCause)
                    && Arrays.equals(thrown.getSuppressed(), suppressed)) {
                return thrown;
            }
            Throwable copy = new Throwable(oneLine(thrown.toString()), safeCause);
            copy.setStackTrace(thrown.getStackTrace());
            Stream.of(suppressed).forEach(copy::addSuppressed);
            return copy;
        } catch (Throwable unprintable) {
            return new Throwable(thrown.getClass().getName());
        }
    }

    /** Returns whether a message has the words of Unix, Windows or SQLite for a full disk. */
    public static boolean saysDiskIsFull(String message) {
        return message.matches(
                "(?s).*(No space left on device|Dis[ck] quota exceeded|not enough space on the disk|database or disk is full).*");
    }
}
