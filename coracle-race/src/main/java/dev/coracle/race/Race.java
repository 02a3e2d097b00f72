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
final class Race {
    /**
     * The duration of unmeasured load before each measurement in {@code SIDE_BY_SIDE} mode. In that mode a cluster is
     * suspended while the others are measured, and needs this time to run its overdue timers after it resumes.
     */
    static final Duration LEAD_IN = Duration.ofMillis(250);

    private record Runner(Cluster cluster, WarmUp warmUp) {}

    private interface Step {
        void take(Runner runner) throws InterruptedException, TrialException;
    }

    private final Plan plan;
    private final Trials trials;
    private final PrintWriter progress;
    private final Results results;

    /** The systems that are currently up. A system that fails is removed for the rest of the round. */
    private final Map<Contestant, Runner> runners = new EnumMap<>(Contestant.class);

    private boolean complete = true;

    /** Creates the benchmark, which records its samples in {@code results}. */
    Race(Plan plan, Trials trials, PrintWriter progress, Results results) {
        this.plan = plan;
        this.trials = trials;
        this.progress = progress;
        this.results = results;
    }

    /** Runs all rounds, and returns true if no system under test failed. */
    boolean run() throws IOException, InterruptedException {
        for (int round = 0; round < plan.rounds() && !trials.isEnded(); round++) {
            for (List<Contestant> heat : plan.heats()) {
                runHeat(round, heat);
            }
        }
        return complete;
    }

    private void runHeat(int round, List<Contestant> heat) throws IOException, InterruptedException {
        for (Contestant contestant : heat) {
            start(round, contestant);
        }
        for (int after : plan.warmSeconds()) {
            for (Contestant contestant : heat) {
                runAlone(contestant, runner -> runner.warmUp.run(runner.cluster::call, plan.warm(), after));
            }
            for (int turn = round * plan.turns(); turn < (round + 1) * plan.turns(); turn++) {
                runTurn(after, turn);
            }
        }
        for (Contestant contestant : heat) {
            end(contestant);
        }
    }

    private void start(int round, Contestant contestant) throws IOException, InterruptedException {
        report("round " + (round + 1) + " of " + plan.rounds() + ": " + contestant.title());
        pauseAllBut(contestant);
        try {
            Cluster cluster = new Cluster(trials, plan, contestant, round);
            runners.put(contestant, new Runner(cluster, new WarmUp(plan.cellsOf(contestant))));
            cluster.start();
        } catch (TrialException e) {
            fail(contestant, e);
        }
    }

    private void runTurn(int after, int turn) throws IOException, InterruptedException {
        if (plan.turns() > 1) {
            report("turn " + (turn % plan.turns() + 1) + " of " + plan.turns() + " after " + after + " s of load");
        }
        for (Cell cell : plan.order(after, turn)) {
            runAlone(cell.contestant(), runner -> results.add(cell, turn, measure(runner, cell)));
        }
    }

    private Sample measure(Runner runner, Cell cell) throws InterruptedException, TrialException {
        if (plan.mode() == Plan.Mode.SIDE_BY_SIDE) {
            call(runner, cell, LEAD_IN);
        }
        Sample sample = call(runner, cell, Duration.ofSeconds(plan.seconds()));
        // If the load keeps N requests in flight, require at least N responses. Fewer are too few to compute a rate.
        boolean isClosedLoop = cell.load().arrival() == Load.Arrival.IN_FLIGHT && cell.contestant() != Contestant.DISK;
        if (sample.answered() < (isClosedLoop ? cell.load().amount() : 1)) {
            throw new TrialException(
                    cell.contestant().title() + " answered " + sample.answered() + " requests and failed "
                            + sample.failed() + " in " + plan.seconds() + " s with "
                            + cell.load().text()
                            + ", which is too few to tell a rate: try more --seconds, or another load or --size");
        }
        return sample;
    }

    private static Sample call(Runner runner, Cell cell, Duration time) throws InterruptedException, TrialException {
        runner.warmUp.add(time);
        return runner.cluster.call(cell.callers(), cell.request(), cell.load(), time);
    }

    /** Runs a step on one system, if it is up, while all other systems are suspended. */
    private void runAlone(Contestant contestant, Step step) throws IOException, InterruptedException {
        Runner runner = runners.get(contestant);
        if (runner == null) {
            return;
        }
        pauseAllBut(contestant);
        runner.cluster.resume();
        try {
            step.take(runner);
        } catch (TrialException e) {
            fail(contestant, e);
        }
    }

    private void pauseAllBut(Contestant contestant) throws IOException {
        for (Map.Entry<Contestant, Runner> other : runners.entrySet()) {
            if (other.getKey() != contestant) {
                other.getValue().cluster.pause();
            }
        }
    }

    private void fail(Contestant contestant, TrialException failure) throws IOException {
        complete = false;
        report("coracle: " + failure.getMessage());
        end(contestant);
    }

    private void end(Contestant contestant) throws IOException {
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
