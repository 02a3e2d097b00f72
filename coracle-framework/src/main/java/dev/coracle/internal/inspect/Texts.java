package dev.coracle.internal.inspect;

import java.util.Locale;

/** Keeps an application's text from breaking a line of JSON or of a table. */
final class Texts {
    private Texts() {}

    /** As JSON has it. */
    static String quoted(String text) {
        StringBuilder out = new StringBuilder().append('"');
        text.chars().forEach(unit -> {
            if (unit == '"' || unit == '\\') {
                out.append('\\').append((char) unit);
            } else if (unit < ' ' || Character.isSurrogate((char) unit)) {
                out.append(escaped(unit));
            } else {
                out.append((char) unit);
            }
        });
        return out.append('"').toString();
    }

    /** The text without what would begin a line or act on a terminal. */
    static String oneLine(String text) {
        StringBuilder out = new StringBuilder();
        text.chars().forEach(unit -> {
            if (Character.isISOControl(unit)) {
                out.append(escaped(unit));
            } else {
                out.append((char) unit);
            }
        });
        return out.toString();
    }

    private static String escaped(int unit) {
        return String.format(Locale.ROOT, "\\u%04x", unit);
    }
}
