package dev.coracle.wal.dump;

import dev.coracle.raft.Describe;
import java.util.Locale;

/** Formats bytes as a quoted string, like {@code %q} in Go 1.19, which escapes the characters that it does not know. */
final class GoStyleStringQuoter {
    private GoStyleStringQuoter() {}

    static String of(byte[] bytes) {
        StringBuilder out = new StringBuilder();
        Describe.quote(bytes).codePoints().forEach(character -> {
            if (RecentUnicodeCharacters.contains(character)) {
                String escape = Character.isBmpCodePoint(character) ? "\\u%04x" : "\\U%08x";
                out.append(String.format(Locale.ROOT, escape, character));
            } else {
                out.appendCodePoint(character);
            }
        });
        return out.toString();
    }
}
