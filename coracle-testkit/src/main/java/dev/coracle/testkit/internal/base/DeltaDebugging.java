package dev.coracle.testkit.internal.base;

import java.util.BitSet;
import java.util.function.Predicate;

/** Removes as many numbers as possible from a set while a test keeps failing (Zeller's ddmin algorithm). */
public final class DeltaDebugging {
    private DeltaDebugging() {}

    /**
     * Returns a small subset of {@code all} for which the test still fails.
     *
     * @param all a set for which the test fails
     * @param fails tells whether the test fails for a subset; it may return false without testing once its budget is
     *     used up
     */
    public static BitSet minimize(BitSet all, Predicate<BitSet> fails) {
        BitSet least = (BitSet) all.clone();
        if (!least.isEmpty() && fails.test(new BitSet())) {
            return new BitSet();
        }
        int parts = 2;
        while (least.cardinality() > 1) {
            boolean reduced = false;
            int[] numbers = least.stream().toArray();
            for (int i = 0; i < parts && !reduced; i++) {
                BitSet without = new BitSet();
                for (int k = 0; k < numbers.length; k++) {
                    if ((long) k * parts / numbers.length != i) {
                        without.set(numbers[k]);
                    }
                }
                if (fails.test(without)) {
                    least = without;
                    reduced = true;
                }
            }
            if (reduced) {
                parts = Math.max(2, parts - 1);
            } else if (parts >= numbers.length) {
                break;
            } else {
                parts = Math.min(numbers.length, parts * 2);
            }
        }
        return least;
    }
}
