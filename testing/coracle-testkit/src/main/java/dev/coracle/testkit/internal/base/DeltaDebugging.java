package dev.coracle.testkit.internal.base;

import java.util.BitSet;
import java.util.function.Predicate;

/**
 * Shrinks the input of a failing test, using Zeller's ddmin algorithm. The input is a set of integers, such as the
 * sequence numbers of injected faults. The algorithm removes as many elements as it can while the test still fails.
 */
public final class DeltaDebugging {
    private DeltaDebugging() {}

    /**
     * Returns a small subset of {@code all} with which a failing test still fails.
     *
     * @param all the complete input of the test, with which the test is known to fail
     * @param fails runs the test with a subset of the input, and returns true if the test fails; to cut the search
     *     short, this predicate may return false without running the test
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
