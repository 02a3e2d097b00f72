package dev.coracle.node.text;

import java.util.Locale;
import java.util.regex.Pattern;

/** Escapes text from applications and clients, so that it stays on one line and cannot control a terminal. */
public final class TerminalText {
    private static final Pattern INVISIBLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

    private TerminalText() {}

    /** Returns the text with each control or formatting character replaced by its hexadecimal code. */
    public static String escape(String text) {
        return INVISIBLE
                .matcher(text)
                .replaceAll(found ->
                        String.format(Locale.ROOT, "\\\\u%04x", found.group().codePointAt(0)));
    }
}
