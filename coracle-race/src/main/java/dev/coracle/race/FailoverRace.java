package dev.coracle.race;

import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** The race for the time without a leader: for each round and cell, a new cluster is warmed up and loses its leader once. */
final class FailoverRace {
    /** As many writes as an {@link Outage} sends. */
    static final Load LIGHT_LOAD = Load.random((int) Duration.ofSeconds(1).dividedBy(Outage.GAP));

    private final Plan plan;
    private final Trials trials;
    private final PrintWriter progress;
    private final FailoverTable table;

    /** @param table gets the times */
    FailoverRace(Plan plan, Trials trials, PrintWriter progress, FailoverTable table) {
        this.plan = plan;
        this.trials = trials;
        this.progress = progress;
        this.table = table;
    }

    /** Runs all rounds, and tells whether no contestant failed. */
    boolean run() throws IOException, InterruptedException {
        boolean complete = true;
        for (int round = 0; round < plan.rounds(); round++) {
            for (Cell cell : plan.order(plan.warmSeconds().get(0), round)) {
                progress.printf(
                        "round %d of %d: %s, callers %s%n",
                        round + 1,
                        plan.rounds(),
                        cell.contestant().title(),
                        cell.callers().text());
                progress.flush();
                try {
                    table.add(cell, measure(cell, round));
                } catch (TrialException e) {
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

    private Duration measure(Cell cell, int round) throws IOException, InterruptedException, TrialException {
        try (Cluster cluster = new Cluster(trials, plan, cell.contestant(), round)) {
            cluster.start();
            new WarmUp(List.of(cell)).run(cluster::call, plan.warm(), cell.afterSeconds());
            // The followers catch up, and the kill meets their timers at a random point.
            Duration calm = Duration.ofMillis(ThreadLocalRandom.current().nextLong(500, 1_500));
            cluster.call(cell.callers(), cell.request(), cell.load(), calm);
            return cluster.killLeader(cell.callers());
        }
    }
}
