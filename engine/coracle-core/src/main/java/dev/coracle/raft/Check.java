package dev.coracle.raft;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Invariant checks that are always enabled. A failed check indicates a bug or a damaged log, and the node must stop.
 */
public final class Check {
    private Check() {}

    /** Thrown if an invariant is violated. The node that threw it must not be used again. */
    public static class BrokenInvariantException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        BrokenInvariantException(String message) {
            super(message);
        }
    }

    /**
     * Thrown if committed entries are missing from a log. A crash cannot cause that: either the log was replaced by an
     * older copy, or the disk lost synced data.
     */
    public static final class LostEntriesException extends BrokenInvariantException {
        private static final long serialVersionUID = 1L;

        private final boolean leadersLoss;

        LostEntriesException(boolean leadersLoss, String message) {
            super(message);
            this.leadersLoss = leadersLoss;
        }

        /**
         * Returns true if the committed entries are missing from the leader's log, and false if they are missing from
         * this server's log.
         */
        public boolean isLeadersLoss() {
            return leadersLoss;
        }
    }

    /** Throws {@link BrokenInvariantException} unless {@code condition} holds. */
    public static void that(boolean condition, String text) {
        if (!condition) {
            throw new BrokenInvariantException(text);
        }
    }

    /**
     * Throws {@link BrokenInvariantException} unless the condition is true, with a message formatted from one number.
     */
    public static void that(boolean condition, String format, long a) {
        if (!condition) {
            throw fail(format, a);
        }
    }

    /**
     * Throws {@link BrokenInvariantException} unless the condition is true, with a message formatted from two numbers.
     */
    public static void that(boolean condition, String format, long a, long b) {
        if (!condition) {
            throw fail(format, a, b);
        }
    }

    /**
     * Throws {@link BrokenInvariantException} unless the condition is true, with a message formatted from three
     * numbers.
     */
    public static void that(boolean condition, String format, long a, long b, long c) {
        if (!condition) {
            throw fail(format, a, b, c);
        }
    }

    /**
     * Throws {@link BrokenInvariantException} unless the condition is true, with a message formatted from four numbers.
     */
    public static void that(boolean condition, String format, long a, long b, long c, long d) {
        if (!condition) {
            throw fail(format, a, b, c, d);
        }
    }

    /** Returns an exception for the caller to throw from code that should be unreachable. */
    public static BrokenInvariantException unreachable(String text) {
        return new BrokenInvariantException(text);
    }

    /** Returns an exception with a formatted message for the caller to throw when an invariant is violated. */
    public static BrokenInvariantException fail(String format, @Nullable Object... args) {
        return new BrokenInvariantException(String.format(Locale.ROOT, format, args));
    }
}
