/**
 * The {@code race} command, a benchmark that runs the same load against Coracle and other Raft implementations, each in
 * its own processes.
 *
 * <p>{@code BenchmarkOptions} creates a {@code Plan}. {@code Race} or {@code FailoverBenchmark} executes the plan by sending
 * commands to one {@code Cluster} per implementation, whose processes each run a {@code Trial}. {@code Report} prints
 * the results.
 */
@NullMarked
package dev.coracle.race;

import org.jspecify.annotations.NullMarked;
