package dev.coracle.internal.inspect;

import java.util.Locale;

/** Escapes an application's strings for output in JSON or in a table. */
final class StringEscaper {
    private StringEscaper() {}

    /** Returns a string as a quoted JSON string literal. */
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

    /**
     * Returns a string with its control characters escaped, so that it stays on one line and cannot control a terminal.
     */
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
