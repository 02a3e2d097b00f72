package dev.coracle.race;

import java.util.Arrays;

/**
 * The median, minimum and maximum of some values. All three are NaN if there are no values.
 *
 * @param median the middle value, or the mean of the two middle values
 * @param least the minimum
 * @param most the maximum
 */
public record MedianAndRange(double median, double least, double most) {
    /** Computes the median, minimum and maximum of the values. */
    public static MedianAndRange of(double... values) {
        if (values.length == 0) {
            return new MedianAndRange(Double.NaN, Double.NaN, Double.NaN);
        }
        double[] sorted = values.clone();
        Arrays.sort(sorted);
        int last = sorted.length - 1;
        return new MedianAndRange((sorted[last / 2] + sorted[sorted.length / 2]) / 2, sorted[0], sorted[last]);
    }
}
