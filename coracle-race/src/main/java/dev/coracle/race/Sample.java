package dev.coracle.race;

import dev.coracle.benchmarks.LatencyHistogram;
import java.util.Locale;

/**
 * What one contestant did in one measurement.
 *
 * @param answered the requests that were answered
 * @param perSecond their rate
 * @param p50Millis what half of the latencies do not exceed
 * @param p99Millis what 99 of 100 do not exceed
 * @param p999Millis what 999 of 1,000 do not exceed
 * @param processorMicros the processor time for each request: all nodes, the callers, compilers and collectors
 * @param failed the requests that failed
 * @param unsent those that arrived at random and were never sent, since the contestant fell behind
 */
public record Sample(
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

    /** Puts together what was measured. */
    static Sample of(double perSecond, LatencyHistogram latencies, long processorNanos, long failed, long unsent) {
        return new Sample(
                latencies.count(),
                perSecond,
                latencies.quantile(0.5) / NANOS_PER_MILLI,
                latencies.quantile(0.99) / NANOS_PER_MILLI,
                latencies.quantile(0.999) / NANOS_PER_MILLI,
                processorNanos / NANOS_PER_MICRO / latencies.count(),
                failed,
                unsent);
    }

    /** One line that {@link #parse} reads. */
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

    /** The sample of a line. */
    public static Sample parse(String line) {
        String[] fields = line.split(" ", -1);
        return new Sample(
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
