package dev.coracle.testkit.history;

import java.util.Arrays;

/** Operations on bit sets that are stored as arrays of 64-bit words. Bits beyond the last word count as clear. */
final class BitSetUtils {
    private BitSetUtils() {}

    static boolean get(long[] words, int bit) {
        return bit >> 6 < words.length && (words[bit >> 6] & 1L << bit) != 0;
    }

    /**
     * Sets a bit in a bit set, and returns the array that now holds the set. That array is {@code words} itself, or a
     * longer copy if the bit lies beyond the end of {@code words}.
     */
    static long[] set(long[] words, int bit) {
        long[] room = bit >> 6 < words.length ? words : Arrays.copyOf(words, (bit >> 6) + 1);
        room[bit >> 6] |= 1L << bit;
        return room;
    }

    /** Returns a copy of {@code words} that starts at index {@code from} and omits any zero words at the end. */
    static long[] trimmed(long[] words, int from) {
        int end = words.length;
        while (end > from && words[end - 1] == 0) {
            end--;
        }
        return Arrays.copyOfRange(words, from, Math.max(from, end));
    }

    /** Tells whether every bit that is set in {@code part} is also set in {@code whole}. */
    static boolean contains(long[] whole, long[] part) {
        for (int word = 0; word < part.length; word++) {
            if ((part[word] & ~(word < whole.length ? whole[word] : 0)) != 0) {
                return false;
            }
        }
        return true;
    }
}
