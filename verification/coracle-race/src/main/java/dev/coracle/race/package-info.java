/**
 * The {@code race} command, a benchmark that runs the same load against Coracle and other Raft implementations, each in
 * its own processes.
 *
 * <p>{@code BenchmarkOptions} creates a {@code BenchmarkPlan}, which {@code ThroughputAndLatencyBenchmark} or
 * {@code FailoverBenchmark} executes. Each implementation gets a {@code BenchmarkCluster}, whose child processes run
 * {@code BenchmarkProcessMain}. {@code BenchmarkReportPrinter} prints the results.
 */
@NullMarked
package dev.coracle.race;

import org.jspecify.annotations.NullMarked;
