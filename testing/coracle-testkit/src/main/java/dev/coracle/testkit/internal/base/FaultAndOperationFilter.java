package dev.coracle.testkit.internal.base;

import java.util.BitSet;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Selects which of a seed's faults and client operations take place. Faults get the sequence numbers 0, 1, 2 and so on
 * as they occur. Operations are numbered separately in the same way. Each {@code BitSet} holds the selected sequence
 * numbers, or is null to select all. Leaving out a fault or an operation does not change when the others occur.
 */
public record FaultAndOperationFilter(
        @Nullable BitSet faults, @Nullable BitSet operations) {
    /** The filter that lets all faults and all client operations take place. */
    public static final FaultAndOperationFilter ALL = new FaultAndOperationFilter(null, null);

    private static final int MAX_NUMBER = 1_000_000;

    public boolean hasFault(int number) {
        return faults == null || faults.get(number);
    }

    public boolean hasOperation(int number) {
        return operations == null || operations.get(number);
    }

    /**
     * Returns a copy of this filter with the operations renumbered, so that operation {@code first} becomes operation
     * 0.
     */
    public FaultAndOperationFilter fromOperation(int first) {
        return operations == null
                ? this
                : new FaultAndOperationFilter(faults, operations.get(first, Math.max(first, operations.length())));
    }

    /**
     * Parses a list of sequence numbers of faults or operations, such as {@code 3,7-9}. Returns an empty set for the
     * empty string, and null for the text {@code all}.
     *
     * @param field the name of the setting that is being parsed, for the error message
     * @throws IllegalArgumentException if {@code text} is malformed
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
