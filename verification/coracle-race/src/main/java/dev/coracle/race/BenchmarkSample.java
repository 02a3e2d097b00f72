package dev.coracle.race;

import java.util.Locale;
import org.HdrHistogram.Histogram;

/**
 * The result of one measurement of one system.
 *
 * @param answered the number of successful requests
 * @param perSecond the rate of successful requests
 * @param p50Millis the median latency
 * @param p99Millis the 99th percentile of latency
 * @param p999Millis the 99.9th percentile of latency
 * @param processorMicros the CPU time per request, including all nodes, the callers, JIT compilation and garbage
 *     collection
 * @param failed the number of failed requests
 * @param unsent the number of open-loop requests that were never sent because the system fell behind
 */
public record BenchmarkSample(
        long answered,
        double perSecond,
        double p50Millis,
        double p99Millis,
        double p999Millis,
        double processorMicros,
        long failed,
        long unsent) {
    private static final double NANOS_PER_MILLI = 1e6;
    private static final double NANOS_PER_MICRO = 1e3;

    /** Computes a sample from the raw results of a measurement. */
    static BenchmarkSample of(double perSecond, Histogram latencies, long processorNanos, long failed, long unsent) {
        return new BenchmarkSample(
                latencies.getTotalCount(),
                perSecond,
                latencies.getValueAtPercentile(50) / NANOS_PER_MILLI,
                latencies.getValueAtPercentile(99) / NANOS_PER_MILLI,
                latencies.getValueAtPercentile(99.9) / NANOS_PER_MILLI,
                processorNanos / NANOS_PER_MICRO / latencies.getTotalCount(),
                failed,
                unsent);
    }

    /** Formats this sample as the line that {@link #parse} reads. */
    public String toLine() {
        return String.format(
                Locale.ROOT,
                "%d %s %s %s %s %s %d %d",
                answered,
                perSecond,
                p50Millis,
                p99Millis,
                p999Millis,
                processorMicros,
                failed,
                unsent);
    }

    /** Parses a sample from a line of text that {@link #toLine} has produced. */
    public static BenchmarkSample parse(String line) {
        String[] fields = line.split(" ", -1);
        return new BenchmarkSample(
                Long.parseLong(fields[0]),
                Double.parseDouble(fields[1]),
                Double.parseDouble(fields[2]),
                Double.parseDouble(fields[3]),
                Double.parseDouble(fields[4]),
                Double.parseDouble(fields[5]),
                Long.parseLong(fields[6]),
                Long.parseLong(fields[7]));
    }
}
