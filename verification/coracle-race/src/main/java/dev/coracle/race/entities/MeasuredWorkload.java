package dev.coracle.race.entities;

import dev.coracle.race.BenchmarkFailedException;
import java.io.IOException;
import java.time.Duration;

/**
 * One of the workloads in a benchmark comparison. The benchmark runs the workloads in turn and compares their
 * throughput.
 */
interface MeasuredWorkload {
    /** Runs the load for the given time, waits for and checks all responses, and returns the requests per second. */
    double rate(Duration time) throws IOException, InterruptedException, BenchmarkFailedException;
}
