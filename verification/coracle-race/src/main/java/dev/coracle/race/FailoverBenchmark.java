package dev.coracle.race;

import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The failover benchmark. For each round and configuration, it starts and warms up a new cluster, kills the leader, and
 * measures the outage.
 */
final class FailoverBenchmark {
    /**
     * A light write load. Its rate equals that of the writes which {@link FailoverTimeMeter} sends during a failover.
     */
    static final LoadProfile LIGHT_LOAD =
            LoadProfile.random((int) Duration.ofSeconds(1).dividedBy(FailoverTimeMeter.GAP));

    private final BenchmarkPlan plan;
    private final BenchmarkProcessManager trials;
    private final PrintWriter progress;
    private final FailoverResultTable table;

    /** Creates the benchmark, which records the measured times in {@code table}. */
    FailoverBenchmark(
            BenchmarkPlan plan, BenchmarkProcessManager trials, PrintWriter progress, FailoverResultTable table) {
        this.plan = plan;
        this.trials = trials;
        this.progress = progress;
        this.table = table;
    }

    /** Runs all rounds, and returns true if no system under test failed. */
    boolean run() throws IOException, InterruptedException {
        boolean complete = true;
        for (int round = 0; round < plan.rounds(); round++) {
            for (BenchmarkConfiguration cell : plan.order(plan.warmSeconds().get(0), round)) {
                progress.printf(
                        "round %d of %d: %s, callers %s%n",
                        round + 1,
                        plan.rounds(),
                        cell.contestant().title(),
                        cell.callers().text());
                progress.flush();
                try {
                    table.add(cell, measure(cell, round));
                } catch (BenchmarkFailedException e) {
                    if (trials.isEnded()) {
                        return false;
                    }
                    progress.println("coracle: " + e.getMessage());
                    complete = false;
                }
            }
        }
        return complete;
    }

    private Duration measure(BenchmarkConfiguration cell, int round)
            throws IOException, InterruptedException, BenchmarkFailedException {
        try (BenchmarkCluster cluster = new BenchmarkCluster(trials, plan, cell.contestant(), round)) {
            cluster.start();
            new JitWarmUp(List.of(cell)).run(cluster::call, plan.warm(), cell.afterSeconds());
            // Run a light load so that the followers catch up. Its duration is random, so that the leader is killed at
            // a random point in the followers' election timeouts.
            Duration calm = Duration.ofMillis(ThreadLocalRandom.current().nextLong(500, 1_500));
            cluster.call(cell.callers(), cell.request(), cell.load(), calm);
            return cluster.killLeader(cell.callers());
        }
    }
}
