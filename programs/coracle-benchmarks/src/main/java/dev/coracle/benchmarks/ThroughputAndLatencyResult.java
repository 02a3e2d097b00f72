package dev.coracle.benchmarks;

import org.HdrHistogram.Histogram;

/**
 * The results for one number of proposals in flight. Durations are in microseconds.
 *
 * @param inFlight the number of concurrent proposals
 * @param proposals the number of successful proposals
 * @param failed the number of failed proposals
 * @param proposalsPerSecond the rate of successful proposals
 * @param p50Micros the median latency
 * @param p99Micros the 99th percentile of latency
 * @param p999Micros the 99.9th percentile of latency
 * @param syncsPerThousand the syncs of all logs per 1,000 proposals
 * @param bytesPerThousand the bytes allocated per 1,000 proposals by all threads, including the client
 * @param rawSyncsPerSecond the rate of raw fdatasyncs, measured just before and after
 * @param rawP50Micros the median latency of those raw fdatasyncs
 * @param p50InRawSyncs the median latency divided by the median latency of a raw fdatasync
 * @param proposalsPerRawSync the number of proposals completed in the time of one raw fdatasync
 * @param leaderChanged whether the leader changed during the measurement, which makes the numbers unreliable
 */
record ThroughputAndLatencyResult(
        int inFlight,
        long proposals,
        long failed,
        double proposalsPerSecond,
        double p50Micros,
        double p99Micros,
        double p999Micros,
        double syncsPerThousand,
        double bytesPerThousand,
        double rawSyncsPerSecond,
        double rawP50Micros,
        double p50InRawSyncs,
        double proposalsPerRawSync,
        boolean leaderChanged) {
    /** Computes a measurement from the raw results of a run. */
    static ThroughputAndLatencyResult of(
            int inFlight,
            ClosedLoopLoadGenerator.Result result,
            long syncs,
            long allocatedBytes,
            DiskSyncBenchmark.Syncs rawBefore,
            DiskSyncBenchmark.Syncs rawAfter,
            boolean leaderChanged) {
        Histogram latencies = result.latencies();
        double thousands = latencies.getTotalCount() / 1e3;
        double rawPerSecond = (rawBefore.perSecond() + rawAfter.perSecond()) / 2;
        double rawP50 = (micros(rawBefore.latencies(), 50) + micros(rawAfter.latencies(), 50)) / 2;
        double p50 = micros(latencies, 50);
        return new ThroughputAndLatencyResult(
                inFlight,
                latencies.getTotalCount(),
                result.failed(),
                result.perSecond(),
                p50,
                micros(latencies, 99),
                micros(latencies, 99.9),
                syncs / thousands,
                allocatedBytes / thousands,
                rawPerSecond,
                rawP50,
                p50 / rawP50,
                result.perSecond() / rawPerSecond,
                leaderChanged);
    }

    private static double micros(Histogram latencies, double percentile) {
        return latencies.getValueAtPercentile(percentile) / 1e3;
    }
}
