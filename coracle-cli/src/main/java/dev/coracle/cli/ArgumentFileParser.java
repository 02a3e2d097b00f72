package dev.coracle.cli;

import dev.coracle.node.text.Utf8Text;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Splits an argument file into words, as a shell does. Quotes keep spaces and join with adjacent text, and {@code #} at
 * the start of a word begins a comment. Unlike in a shell, backslashes are literal, so that Windows paths work.
 */
final class ArgumentFileParser {
    static final int MAX_BYTES = 1 << 20;

    private ArgumentFileParser() {}

    /**
     * Returns the words in a file's content.
     *
     * @throws IllegalArgumentException if the content is malformed; the message names the file
     */
    static List<String> parse(Path file, byte[] content) {
        if (content.length > MAX_BYTES) {
            throw new IllegalArgumentException(file + ": is too large, must be at most " + MAX_BYTES + " bytes");
        }
        List<String> words = new ArrayList<>();
        List<String> lines = Utf8Text.decode(file, content).lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            split(lines.get(i), file + ": line " + (i + 1), words);
        }
        return words;
    }

    private static void split(String line, String place, List<String> words) {
        int at = 0;
        while (at < line.length() && line.charAt(at) != '#') {
            int start = at;
            StringBuilder word = new StringBuilder();
            while (at < line.length() && !Character.isWhitespace(line.charAt(at))) {
                char next = line.charAt(at++);
                if (next == '"' || next == '\'') {
                    int end = line.indexOf(next, at);
                    if (end < 0) {
                        throw new IllegalArgumentException(place + ": the quote " + next + " is not closed");
                    }
                    word.append(line, at, end);
                    at = end + 1;
                } else {
                    word.append(next);
                }
            }
            if (at == start) {
                at++;
            } else {
                words.add(word.toString());
            }
        }
    }
}
