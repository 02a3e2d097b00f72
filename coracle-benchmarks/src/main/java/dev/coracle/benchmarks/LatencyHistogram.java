package dev.coracle.benchmarks;

import java.util.Arrays;

/**
 * A histogram of durations with a fixed number of buckets and a relative error below 1%. Durations longer than an hour
 * count as one hour.
 */
public final class LatencyHistogram {
    /**
     * The base-2 logarithm of the number of buckets per power of two. Very small durations get one bucket per
     * nanosecond.
     */
    private static final int SUB_BITS = 7;

    private static final long MOST_NANOS = 3_600_000_000_000L;

    private final long[] counts = new long[bucket(MOST_NANOS) + 1];
    private long count;

    void record(long nanos) {
        counts[bucket(Math.max(0, Math.min(nanos, MOST_NANOS)))]++;
        count++;
    }

    /** Adds all durations of another histogram to this one. */
    public void add(LatencyHistogram other) {
        Arrays.setAll(counts, bucket -> counts[bucket] + other.counts[bucket]);
        count += other.count;
    }

    /** Returns the number of durations in this histogram. */
    public long count() {
        return count;
    }

    /**
     * Returns a quantile of the durations in nanoseconds, rounded up to the end of its bucket. Returns 0 if the
     * histogram is empty.
     *
     * @param part the quantile, greater than 0 and at most 1
     */
    public long quantile(double part) {
        long rank = (long) Math.ceil(part * count);
        long before = 0;
        for (int i = 0; i < counts.length; i++) {
            before += counts[i];
            if (before >= rank && before > 0) {
                return upperEnd(i);
            }
        }
        return 0;
    }

    /** Returns the bucket for a duration, which is determined by the duration's highest bits. */
    private static int bucket(long nanos) {
        int shift = shift(Long.SIZE - Long.numberOfLeadingZeros(nanos));
        return (shift << SUB_BITS) + (int) (nanos >>> shift);
    }

    private static long upperEnd(int bucket) {
        int shift = Math.max(0, (bucket >>> SUB_BITS) - 1);
        long top = bucket - ((long) shift << SUB_BITS);
        return ((top + 1) << shift) - 1;
    }

    private static int shift(int bits) {
        return Math.max(0, bits - SUB_BITS - 1);
    }
}
