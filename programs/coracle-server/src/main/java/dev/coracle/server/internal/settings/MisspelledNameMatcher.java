package dev.coracle.server.internal.settings;

import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** Compares a misspelled name with the known ones. */
final class MisspelledNameMatcher {
    private MisspelledNameMatcher() {}

    /** Returns a hint for an unknown key, which names the most similar known key or else lists all of them. */
    static String advice(String unknown, List<String> keys) {
        return advice(unknown, keys, "must be one of " + String.join(", ", keys));
    }

    static String advice(String unknown, List<String> keys, String otherwise) {
        String typed = unknown.toLowerCase(Locale.ROOT).replace('-', '_');
        String nearest = Collections.min(keys, Comparator.comparingInt(key -> distance(typed, key)));
        boolean resembles = distance(typed, nearest) <= Math.max(2, nearest.length() / 3);
        return "unknown key, " + (resembles ? "did you mean " + nearest + "?" : otherwise);
    }

    /** Checks whether two strings differ by one wrong, missing or extra character, or by one transposition. */
    static boolean isOneTypo(String typed, String known) {
        int distance = distance(typed, known);
        return distance == 1
                || (distance == 2
                        && Arrays.equals(
                                typed.chars().sorted().toArray(),
                                known.chars().sorted().toArray()));
    }

    /** Returns the Levenshtein distance between two strings. */
    private static int distance(String from, String to) {
        int[] row = new int[to.length() + 1];
        Arrays.setAll(row, i -> i);
        for (int i = 1; i <= from.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= to.length(); j++) {
                int replaced = diagonal + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(replaced, 1 + Math.min(row[j - 1], row[j]));
            }
        }
        return row[to.length()];
    }
}
