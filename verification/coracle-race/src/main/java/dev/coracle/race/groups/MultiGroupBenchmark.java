package dev.coracle.race.groups;

import static dev.coracle.race.BenchmarkReportPrinter.format;
import static dev.coracle.race.BenchmarkReportPrinter.text;
import static dev.coracle.race.groups.BlockingCounterStateMachine.commandsTo;

import dev.coracle.HostClient;
import dev.coracle.Proposer;
import dev.coracle.race.BenchmarkCluster;
import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkPlan;
import dev.coracle.race.BenchmarkProcessManager;
import dev.coracle.race.BenchmarkRequestType;
import dev.coracle.race.BenchmarkSample;
import dev.coracle.race.ClientLocation;
import dev.coracle.race.LoadProfile;
import dev.coracle.race.MarkdownTable;
import dev.coracle.race.MeasuringLoadGenerator;
import dev.coracle.race.MedianAndRange;
import dev.coracle.race.SystemUnderTest;
import dev.coracle.race.groups.BenchmarkHostMain.Verb;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/** The benchmarks of multi-group hosts. Each starts its own hosts, and returns a table. */
final class MultiGroupBenchmark {
    private static final int IN_FLIGHT = 1_024;
    private static final int MOST_GROUPS = 256;
    private static final int USUAL_GROUPS = 100;
    private static final int BLOCKED_GROUPS = 8;
    private static final LoadProfile STEADY = LoadProfile.random(1_000);
    private static final Duration SETTLING_TIME = Duration.ofSeconds(10);
    private static final int MAX_SETTLING_TIMES = 18;

    private final BenchmarkProcessManager trials;
    private final Duration warmUp;
    private final Duration turn;
    private final int turns;

    MultiGroupBenchmark(BenchmarkProcessManager trials, Duration warmUp, Duration turn, int turns) {
        this.trials = trials;
        this.warmUp = warmUp;
        this.turn = turn;
        this.turns = turns;
    }

    MarkdownTable rate() throws IOException, InterruptedException, BenchmarkFailedException {
        MarkdownTable table = new MarkdownTable(
                List.of(format("%,d in flight, at the leaders, in one process", IN_FLIGHT)),
                List.of("commands a second", "p99 in ms", "syncs a command", "elections"));
        for (int groups : List.of(30, USUAL_GROUPS)) {
            try (BenchmarkHostProcesses hosts = BenchmarkHostProcesses.together(trials, groups)) {
                hosts.propose(IN_FLIGHT, warmUp);
                long terms = hosts.most(Verb.TERMS);
                long syncs = hosts.most(Verb.SYNCS);
                long commands = 0;
                double[] rates = new double[turns];
                double[] p99s = new double[turns];
                for (int i = 0; i < turns; i++) {
                    BenchmarkSample sample = requireNoFailure(hosts.propose(IN_FLIGHT, turn));
                    rates[i] = sample.perSecond();
                    p99s[i] = sample.p99Millis();
                    commands += sample.answered();
                }
                table.add(
                        List.of(groups + " groups"),
                        List.of(
                                text("%,.0f", MedianAndRange.of(rates)),
                                text("%.1f", MedianAndRange.of(p99s)),
                                format("%.3f", (double) (hosts.most(Verb.SYNCS) - syncs) / commands),
                                String.valueOf(hosts.most(Verb.TERMS) - terms)));
            }
        }
        return table;
    }

    /**
     * Compares a host that has one group with a standalone member. Both clusters stay up and are measured alternately,
     * so that changes in the machine's speed affect both.
     */
    MarkdownTable single() throws IOException, InterruptedException, BenchmarkFailedException {
        LoadProfile load = LoadProfile.inFlight(IN_FLIGHT);
        BenchmarkPlan plan = BenchmarkPlan.atLeader(load, BlockingCounterStateMachine.COMMAND_BYTES);
        try (BenchmarkHostProcesses hosts = BenchmarkHostProcesses.together(trials, 1);
                BenchmarkCluster members = new BenchmarkCluster(trials, plan, SystemUnderTest.CORACLE, 0)) {
            members.start();
            hosts.propose(IN_FLIGHT, warmUp);
            members.call(ClientLocation.LEADER, BenchmarkRequestType.WRITE, load, warmUp);
            double[] hosted = new double[turns];
            double[] single = new double[turns];
            double[] ratios = new double[turns];
            for (int i = 0; i < turns; i++) {
                hosted[i] = requireNoFailure(hosts.propose(IN_FLIGHT, turn)).perSecond();
                single[i] = requireNoFailure(
                                members.call(ClientLocation.LEADER, BenchmarkRequestType.WRITE, load, turn))
                        .perSecond();
                ratios[i] = hosted[i] / single[i];
            }
            MarkdownTable table =
                    new MarkdownTable(List.of(load.text() + ", at the leader"), List.of("commands a second"));
            table.add(List.of("one hosted group"), List.of(text("%,.0f", MedianAndRange.of(hosted))));
            table.add(List.of("a single Raft"), List.of(text("%,.0f", MedianAndRange.of(single))));
            table.add(List.of("ratio"), List.of(text("%.2f", MedianAndRange.of(ratios))));
            return table;
        }
    }

    MarkdownTable size() throws IOException, InterruptedException, BenchmarkFailedException {
        MarkdownTable table = new MarkdownTable(
                List.of(format(
                        "%d groups, each host in a process with %s", MOST_GROUPS, BenchmarkHostProcesses.SMALL_HEAP)),
                List.of("measured"));
        try (BenchmarkHostProcesses hosts = BenchmarkHostProcesses.apart(trials, MOST_GROUPS)) {
            try (HostClient client = open(hosts)) {
                new MeasuringLoadGenerator(commandsTo(shards(client))).measure(STEADY, warmUp.toMillis());
            }
            table.add(List.of("Java threads of a host"), List.of(String.valueOf(hosts.most(Verb.THREADS))));
            table.add(
                    List.of("its file descriptors, without the JVM's and the jars"),
                    List.of(String.valueOf(hosts.most(Verb.DESCRIPTORS))));
            table.add(List.of("all three idle, % of a core"), List.of(text("%.1f", idlePercent(hosts))));
            // Measure the heap after the idle CPU usage, not before. Measuring it forces a garbage collection that
            // shrinks the heap, and the frequent collections that follow would inflate the CPU usage.
            table.add(List.of("its heap in MiB"), List.of(String.valueOf(hosts.most(Verb.HEAP) >> 20)));

            double[] failovers = new double[turns];
            double[] starts = new double[turns];
            for (int i = 0; i < turns; i++) {
                int victim = i % BenchmarkNode.COUNT;
                long killedNanos = System.nanoTime();
                hosts.kill(victim);
                hosts.awaitLeaders((victim + 1) % BenchmarkNode.COUNT, victim + 1);
                failovers[i] = secondsSince(killedNanos);
                // Give the JIT compilers of the two surviving hosts time to finish compiling the failover code, so that
                // they do not disturb the next measurement.
                Thread.sleep(SETTLING_TIME.toMillis());
                long startNanos = System.nanoTime();
                hosts.restart(victim);
                hosts.awaitLeaders(victim, 0);
                starts[i] = secondsSince(startNanos);
                // Let the restarted host take back its share of the leaderships.
                Thread.sleep(SETTLING_TIME.toMillis());
            }
            table.add(
                    List.of("s from kill -9 until every group has a leader"),
                    List.of(text("%.2f", MedianAndRange.of(failovers))));
            table.add(
                    List.of("s from a restart until the host knows every leader"),
                    List.of(text("%.2f", MedianAndRange.of(starts))));
            return table;
        }
    }

    /** Waits until JIT compilation has nearly stopped, because it can use more CPU than the hosts themselves. */
    private static void awaitCompilers(BenchmarkHostProcesses hosts)
            throws InterruptedException, BenchmarkFailedException {
        for (int i = 0; i < MAX_SETTLING_TIMES; i++) {
            long millis = hosts.sum(Verb.COMPILING);
            Thread.sleep(SETTLING_TIME.toMillis());
            if (hosts.sum(Verb.COMPILING) - millis < SETTLING_TIME.toMillis() / 50) {
                return;
            }
        }
    }

    private MedianAndRange idlePercent(BenchmarkHostProcesses hosts)
            throws InterruptedException, BenchmarkFailedException {
        awaitCompilers(hosts);
        double[] percents = new double[turns];
        for (int i = 0; i < turns; i++) {
            long usedNanos = hosts.processorNanos();
            Thread.sleep(turn.toMillis());
            percents[i] = 100.0 * (hosts.processorNanos() - usedNanos) / turn.toNanos();
        }
        return MedianAndRange.of(percents);
    }

    /**
     * Measures how groups with a blocked state machine affect the other groups. One client sends commands to both kinds
     * of group throughout.
     */
    MarkdownTable blocked() throws IOException, InterruptedException, BenchmarkFailedException {
        try (BenchmarkHostProcesses hosts = BenchmarkHostProcesses.together(trials, USUAL_GROUPS);
                HostClient client = open(hosts)) {
            List<? extends Proposer<byte[], ?>> all = shards(client);
            List<? extends Proposer<byte[], ?>> blocked = all.subList(0, BLOCKED_GROUPS);
            Supplier<CompletableFuture<?>> toBlocked = commandsTo(blocked);
            Supplier<CompletableFuture<?>> toOthers = commandsTo(all.subList(BLOCKED_GROUPS, all.size()));
            MeasuringLoadGenerator meter = new MeasuringLoadGenerator(() -> {
                if (ThreadLocalRandom.current().nextInt(USUAL_GROUPS) < BLOCKED_GROUPS) {
                    CompletableFuture<?> unused = toBlocked.get();
                }
                return toOthers.get();
            });
            meter.measure(STEADY, warmUp.toMillis());
            long millis = BlockingCounterStateMachine.BLOCKING_TIME.toMillis();
            double[] usual = new double[turns];
            double[] meanwhile = new double[turns];
            for (int i = 0; i < turns; i++) {
                usual[i] = requireNoFailure(meter.measure(STEADY, millis)).p99Millis();
                CompletableFuture<?>[] blocking = blocked.stream()
                        .map(group ->
                                group.propose(new byte[0], BlockingCounterStateMachine.BLOCKING_TIME.multipliedBy(3)))
                        .toArray(CompletableFuture<?>[]::new);
                meanwhile[i] = requireNoFailure(meter.measure(STEADY, millis)).p99Millis();
                // Wait for the blocking commands, but ignore their failures. A leader steps down if its state machine
                // hangs, so these commands may fail with an unknown outcome.
                CompletableFuture.allOf(blocking)
                        .handle((done, failure) -> true)
                        .join();
            }
            MarkdownTable table = new MarkdownTable(
                    List.of(format("%s from one client, to %d groups", STEADY.text(), USUAL_GROUPS - BLOCKED_GROUPS)),
                    List.of("p99 in ms"));
            table.add(List.of("no state machine blocks"), List.of(text("%.1f", MedianAndRange.of(usual))));
            table.add(
                    List.of(format("those of %d other groups block for %d s", BLOCKED_GROUPS, millis / 1_000)),
                    List.of(text("%.1f", MedianAndRange.of(meanwhile))));
            return table;
        }
    }

    private static HostClient open(BenchmarkHostProcesses hosts) throws InterruptedException, BenchmarkFailedException {
        hosts.awaitLeaders();
        return HostClient.builder().addresses(hosts.addresses()).open();
    }

    private static List<? extends Proposer<byte[], ?>> shards(HostClient client) {
        return client.shards(BlockingCounterStateMachine.SHARDS, BlockingCounterStateMachine.TYPE)
                .all();
    }

    static BenchmarkSample requireNoFailure(BenchmarkSample sample) throws BenchmarkFailedException {
        if (sample.failed() > 0) {
            throw new BenchmarkFailedException(sample.failed() + " commands failed");
        }
        return sample;
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }
}
