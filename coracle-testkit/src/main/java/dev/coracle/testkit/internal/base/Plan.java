package dev.coracle.testkit.internal.base;

import java.util.BitSet;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Selects which of a seed's faults and client operations take place. Faults are numbered from 0 in the order in which
 * they occur, and so are operations. Leaving out a fault or an operation does not change the times of the others. A
 * null set selects all numbers.
 */
public record Plan(@Nullable BitSet faults, @Nullable BitSet operations) {
    /** The plan that includes all faults and all operations. */
    public static final Plan ALL = new Plan(null, null);

    private static final int MAX_NUMBER = 1_000_000;

    public boolean hasFault(int number) {
        return faults == null || faults.get(number);
    }

    public boolean hasOperation(int number) {
        return operations == null || operations.get(number);
    }

    /**
     * Parses a list of numbers such as {@code 3,7-9}. The empty string gives an empty set, and {@code all} gives null.
     *
     * @throws IllegalArgumentException if the text has another form; the message names {@code field}
     */
    public static @Nullable BitSet parse(String field, String text) {
        if (text.equals("all")) {
            return null;
        }
        BitSet numbers = new BitSet();
        for (String part : text.isEmpty() ? new String[0] : text.split(",", -1)) {
            int dash = part.indexOf('-');
            try {
                int from = Integer.parseInt(dash < 0 ? part : part.substring(0, dash));
                int to = dash < 0 ? from : Integer.parseInt(part.substring(dash + 1));
                if (from < 0 || to < from || to > MAX_NUMBER) {
                    throw new NumberFormatException();
                }
                numbers.set(from, to + 1);
            } catch (NumberFormatException e) {
                throw new IllegalArgumentException(field + ": \"" + part + "\" must be a number up to " + MAX_NUMBER
                        + ", or two with a dash between");
            }
        }
        return numbers;
    }

    /** Formats a set of numbers in the form that {@link #parse} reads. */
    public static String format(@Nullable BitSet numbers) {
        if (numbers == null) {
            return "all";
        }
        StringJoiner text = new StringJoiner(",");
        for (int from = numbers.nextSetBit(0); from >= 0; ) {
            int end = numbers.nextClearBit(from);
            text.add(end == from + 1 ? String.valueOf(from) : from + "-" + (end - 1));
            from = numbers.nextSetBit(end);
        }
        return text.toString();
    }
}
