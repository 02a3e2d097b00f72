package dev.coracle.server.internal.base;

import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Escapes client-supplied strings, so that printing them cannot inject terminal control sequences. */
public final class TerminalOutputEscaper {
    private TerminalOutputEscaper() {}

    /** Returns the code points as a string, with control and invisible characters escaped. */
    public static String visible(IntStream codePoints) {
        return codePoints.mapToObj(TerminalOutputEscaper::visible).collect(Collectors.joining());
    }

    private static String visible(int character) {
        return switch (Character.getType(character)) {
            case Character.CONTROL, Character.FORMAT, Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR ->
                String.format(Locale.ROOT, "\\u%04x", character);
            default -> Character.toString(character);
        };
    }
}
