package dev.coracle.race;

import java.util.Arrays;

/**
 * Some values in short. All three figures are NaN if there are none.
 *
 * @param median the value in the middle, or the mean of the two that are
 * @param least the smallest
 * @param most the greatest
 */
public record Spread(double median, double least, double most) {
    /** Sums up the values. */
    public static Spread of(double... values) {
        if (values.length == 0) {
            return new Spread(Double.NaN, Double.NaN, Double.NaN);
        }
        double[] sorted = values.clone();
        Arrays.sort(sorted);
        int last = sorted.length - 1;
        return new Spread((sorted[last / 2] + sorted[sorted.length / 2]) / 2, sorted[0], sorted[last]);
    }
}
