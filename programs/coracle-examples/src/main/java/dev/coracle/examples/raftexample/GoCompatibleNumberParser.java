package dev.coracle.examples.raftexample;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Parses numbers like Go's {@code ParseUint} with base 0, where a prefix such as {@code 0x} selects the base. */
final class GoCompatibleNumberParser {
    private GoCompatibleNumberParser() {}

    /**
     * Parses an unsigned 64-bit integer in decimal, or with the prefix {@code 0x}, {@code 0o}, {@code 0} or {@code 0b}.
     * Returns null if the string is invalid.
     */
    static @Nullable Long parse(String text) {
        int base = 10;
        String digits = text;
        String lower = text.toLowerCase(Locale.ROOT);
        if (lower.startsWith("0x") || lower.startsWith("0o") || lower.startsWith("0b")) {
            base = lower.charAt(1) == 'x' ? 16 : lower.charAt(1) == 'o' ? 8 : 2;
            digits = text.substring(2);
        } else if (text.length() > 1 && text.startsWith("0")) {
            base = 8;
            digits = text.substring(1);
        }
        // With a base other than ten, underscores may appear between digits and after the prefix.
        if (digits.isEmpty() || digits.endsWith("_") || digits.contains("__") || (base == 10 && digits.contains("_"))) {
            return null;
        }
        String plain = digits.replace("_", "");
        if (plain.isEmpty() || plain.startsWith("+") || plain.startsWith("-")) {
            return null;
        }
        try {
            return Long.parseUnsignedLong(plain, base);
        } catch (NumberFormatException e) {
            return null;
        }
    }
}
