package dev.coracle.race;

import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The throughput and latency benchmark. It consists of rounds, each of which restarts every system under test. Within a
 * round, all configurations are measured one after another, and this is repeated several times. Interleaving the
 * measurements makes changes in the machine's speed affect all configurations alike. Only one system runs at a time.
 */
final class ThroughputAndLatencyBenchmark {
    /**
     * The duration of unmeasured load before each measurement in {@code SIDE_BY_SIDE} mode. In that mode a cluster is
     * suspended while the others are measured, and needs this time to run its overdue timers after it resumes.
     */
    static final Duration LEAD_IN = Duration.ofMillis(250);

    private record Runner(BenchmarkCluster cluster, JitWarmUp warmUp) {}

    private interface Step {
        void take(Runner runner) throws InterruptedException, BenchmarkFailedException;
    }

    private final BenchmarkPlan plan;
    private final BenchmarkProcessManager trials;
    private final PrintWriter progress;
    private final BenchmarkResults results;

    /** The systems that are currently up. A system that fails is removed for the rest of the round. */
    private final Map<SystemUnderTest, Runner> runners = new EnumMap<>(SystemUnderTest.class);

    private boolean complete = true;

    /** Creates the benchmark, which records its samples in {@code results}. */
    ThroughputAndLatencyBenchmark(
            BenchmarkPlan plan, BenchmarkProcessManager trials, PrintWriter progress, BenchmarkResults results) {
        this.plan = plan;
        this.trials = trials;
        this.progress = progress;
        this.results = results;
    }

    /** Runs all rounds, and returns true if no system under test failed. */
    boolean run() throws IOException, InterruptedException {
        for (int round = 0; round < plan.rounds() && !trials.isEnded(); round++) {
            for (List<SystemUnderTest> heat : plan.heats()) {
                runHeat(round, heat);
            }
        }
        return complete;
    }

    private void runHeat(int round, List<SystemUnderTest> heat) throws IOException, InterruptedException {
        for (SystemUnderTest contestant : heat) {
            start(round, contestant);
        }
        for (int after : plan.warmSeconds()) {
            for (SystemUnderTest contestant : heat) {
                runAlone(contestant, runner -> runner.warmUp.run(runner.cluster::call, plan.warm(), after));
            }
            for (int turn = round * plan.turns(); turn < (round + 1) * plan.turns(); turn++) {
                runTurn(after, turn);
            }
        }
        for (SystemUnderTest contestant : heat) {
            end(contestant);
        }
    }

    private void start(int round, SystemUnderTest contestant) throws IOException, InterruptedException {
        report("round " + (round + 1) + " of " + plan.rounds() + ": " + contestant.title());
        pauseAllBut(contestant);
        try {
            BenchmarkCluster cluster = new BenchmarkCluster(trials, plan, contestant, round);
            runners.put(contestant, new Runner(cluster, new JitWarmUp(plan.cellsOf(contestant))));
            cluster.start();
        } catch (BenchmarkFailedException e) {
            fail(contestant, e);
        }
    }

    private void runTurn(int after, int turn) throws IOException, InterruptedException {
        if (plan.turns() > 1) {
            report("turn " + (turn % plan.turns() + 1) + " of " + plan.turns() + " after " + after + " s of load");
        }
        for (BenchmarkConfiguration cell : plan.order(after, turn)) {
            runAlone(cell.contestant(), runner -> results.add(cell, turn, measure(runner, cell)));
        }
    }

    private BenchmarkSample measure(Runner runner, BenchmarkConfiguration cell)
            throws InterruptedException, BenchmarkFailedException {
        if (plan.mode() == BenchmarkPlan.Mode.SIDE_BY_SIDE) {
            call(runner, cell, LEAD_IN);
        }
        BenchmarkSample sample = call(runner, cell, Duration.ofSeconds(plan.seconds()));
        // If the load keeps N requests in flight, require at least N responses. Fewer are too few to compute a rate.
        boolean isClosedLoop =
                cell.load().arrival() == LoadProfile.Arrival.IN_FLIGHT && cell.contestant() != SystemUnderTest.DISK;
        if (sample.answered() < (isClosedLoop ? cell.load().amount() : 1)) {
            throw new BenchmarkFailedException(
                    cell.contestant().title() + " answered " + sample.answered() + " requests and failed "
                            + sample.failed() + " in " + plan.seconds() + " s with "
                            + cell.load().text()
                            + ", which is too few to tell a rate: try more --seconds, or another load or --size");
        }
        return sample;
    }

    private static BenchmarkSample call(Runner runner, BenchmarkConfiguration cell, Duration time)
            throws InterruptedException, BenchmarkFailedException {
        runner.warmUp.add(time);
        return runner.cluster.call(cell.callers(), cell.request(), cell.load(), time);
    }

    /** Runs a step on one system, if it is up, while all other systems are suspended. */
    private void runAlone(SystemUnderTest contestant, Step step) throws IOException, InterruptedException {
        Runner runner = runners.get(contestant);
        if (runner == null) {
            return;
        }
        pauseAllBut(contestant);
        runner.cluster.resume();
        try {
            step.take(runner);
        } catch (BenchmarkFailedException e) {
            fail(contestant, e);
        }
    }

    private void pauseAllBut(SystemUnderTest contestant) throws IOException {
        for (Map.Entry<SystemUnderTest, Runner> other : runners.entrySet()) {
            if (other.getKey() != contestant) {
                other.getValue().cluster.pause();
            }
        }
    }

    private void fail(SystemUnderTest contestant, BenchmarkFailedException failure) throws IOException {
        complete = false;
        report("coracle: " + failure.getMessage());
        end(contestant);
    }

    private void end(SystemUnderTest contestant) throws IOException {
        Runner runner = runners.remove(contestant);
        if (runner != null) {
            results.addLeaderChanges(contestant, runner.cluster.leaderChanges());
            runner.cluster.close();
        }
    }

    /** Prints a progress line, unless the benchmark has been aborted. Failures after an abort are expected. */
    private void report(String line) {
        if (!trials.isEnded()) {
            progress.println(line);
            progress.flush();
        }
    }
}
