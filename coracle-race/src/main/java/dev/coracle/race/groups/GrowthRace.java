package dev.coracle.race.groups;

import static dev.coracle.race.Report.format;

import dev.coracle.HostClient;
import dev.coracle.Proposer;
import dev.coracle.race.AeronIdle;
import dev.coracle.race.Contestant;
import dev.coracle.race.Load;
import dev.coracle.race.MarkdownTable;
import dev.coracle.race.Meter;
import dev.coracle.race.Node;
import dev.coracle.race.Program;
import dev.coracle.race.Sample;
import dev.coracle.race.Site;
import dev.coracle.race.Timeouts;
import dev.coracle.race.TrialException;
import dev.coracle.race.TrialProcess;
import dev.coracle.race.Trials;
import dev.coracle.race.groups.PlacedHost.Figure;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Grows a cluster from three hosts to six under a steady load of session commands, and compares the resource usage per
 * host before and after.
 */
final class GrowthRace {
    private static final Load STEADY = Load.random(500);
    private static final long STEP_MILLIS = 2_000;
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    /** The resource usage and latency, averaged over all hosts. */
    private record Needs(
            double stateBytes, double heapBytes, double bytesPerSecond, double processorShare, double p99Millis) {}

    private final Trials trials;
    private final Duration warmUp;
    private final Duration time;
    private final Site site;
    private final List<TrialProcess> processes = new ArrayList<>();

    GrowthRace(Trials trials, Duration warmUp, Duration time) throws IOException, TrialException {
        this.trials = trials;
        this.warmUp = warmUp;
        this.time = time;
        site = trials.newSite(Timeouts.USUAL, AeronIdle.YIELD);
    }

    MarkdownTable run() throws IOException, InterruptedException, TrialException {
        try (HostClient client = HostClient.builder()
                .addresses(PlacedHost.address(site, 0))
                .requestTimeout(Duration.ofSeconds(60))
                .open()) {
            startThree();
            List<? extends Proposer<byte[], ?>> sessions =
                    client.shards(PlacedHost.SHARDS, PlacedHost.TYPE).all().stream()
                            .map(shard -> shard.openSession().join())
                            .toList();
            fill(sessions);
            Meter meter = new Meter(BlockingCounter.commandsTo(sessions));
            Needs before = measure(meter);

            // Pause moves while three more JVMs start, so that their startup does not disturb the measurement.
            client.pauseMoves().join();
            startThree();
            double emptyBytes = Double.parseDouble(processes.get(Node.COUNT).ask(Figure.HEAP.name(), Duration.ZERO));
            long started = sum(Figure.STARTED_REPLICAS);
            long beginNanos = System.nanoTime();
            client.resumeMoves().join();
            List<Sample> growth = new ArrayList<>();
            Meter growing = new Meter(BlockingCounter.commandsTo(sessions));
            do {
                growth.add(growing.measure(STEADY, STEP_MILLIS));
                if (System.nanoTime() - beginNanos > PATIENCE.toNanos()) {
                    throw new TrialException(
                            "the moves did not end: " + client.placement().join());
                }
            } while (!client.placement().join().isSettled());
            double seconds = (System.nanoTime() - beginNanos) / 1e9;
            long moved = sum(Figure.STARTED_REPLICAS) - started;
            return table(before, measure(meter), emptyBytes, growth, growing.p99Millis(), seconds, moved);
        } finally {
            trials.discard(processes.stream().map(TrialProcess::process).toList(), site);
        }
    }

    private void startThree() throws IOException, InterruptedException, TrialException {
        for (int i = 0; i < Node.COUNT; i++) {
            processes.add(trials.start(Program.of(Contestant.CORACLE)
                    .command(
                            List.of(Hosts.SMALL_HEAP, "-XX:TieredStopAtLevel=1"),
                            PlacedHost.class,
                            List.of(String.valueOf(processes.size())),
                            site)));
        }
        // This call serves only to wait for the hosts. A host process responds only after it has started.
        sum(Figure.WRITTEN);
    }

    private static void fill(List<? extends Proposer<byte[], ?>> shards) {
        for (int i = 0; i < PlacedHost.KEPT_COMMANDS / 10; i++) {
            CompletableFuture.allOf(shards.stream()
                            .flatMap(shard -> Stream.generate(
                                            () -> shard.propose(new byte[BlockingCounter.COMMAND_BYTES]))
                                    .limit(10))
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
        }
    }

    private Needs measure(Meter meter) throws InterruptedException, TrialException {
        meter.measure(STEADY, warmUp.toMillis());
        long written = sum(Figure.WRITTEN);
        long nanos = sum(Figure.PROCESSOR_NANOS);
        Sample sample = meter.measure(STEADY, time.toMillis());
        double hosts = processes.size();
        double share = (sum(Figure.PROCESSOR_NANOS) - nanos) / hosts / time.toNanos();
        double rate = (sum(Figure.WRITTEN) - written) / hosts / time.toMillis() * 1_000;
        return new Needs(sum(Figure.STATES) / hosts, sum(Figure.HEAP) / hosts, rate, share, sample.p99Millis());
    }

    private long sum(Figure figure) throws InterruptedException, TrialException {
        long sum = 0;
        for (TrialProcess process : processes) {
            sum += Long.parseLong(process.ask(figure.name(), Duration.ZERO));
        }
        return sum;
    }

    private static MarkdownTable table(
            Needs before,
            Needs after,
            double emptyBytes,
            List<Sample> growth,
            double growthP99Millis,
            double seconds,
            long moved) {
        MarkdownTable table = new MarkdownTable(
                List.of(format("%d shards with three replicas, %s", PlacedHost.SHARD_COUNT, STEADY.text())),
                List.of("three hosts", "six hosts", "ratio"));
        addRow(table, "a host's states in MiB", before.stateBytes / (1 << 20), after.stateBytes / (1 << 20));
        addRow(
                table,
                "a host's heap in MiB, beyond that of one without replicas",
                (before.heapBytes - emptyBytes) / (1 << 20),
                (after.heapBytes - emptyBytes) / (1 << 20));
        addRow(table, "KiB a second into its log", before.bytesPerSecond / 1_024, after.bytesPerSecond / 1_024);
        addRow(table, "% of a core", 100 * before.processorShare, 100 * after.processorShare);
        addRow(table, "p99 in ms", before.p99Millis, after.p99Millis);
        addRow(table, format("p99 during the growth, which took %.0f s", seconds), before.p99Millis, growthP99Millis);
        addRow(
                table,
                "p99 in its worst 2 s",
                before.p99Millis,
                growth.stream().mapToDouble(Sample::p99Millis).max().orElseThrow());
        int least = PlacedHost.SHARD_COUNT * Node.COUNT / 2;
        table.add(
                List.of(format("replicas moved, where %d must", least)),
                List.of("", String.valueOf(moved), format("%.2f", (double) moved / least)));
        table.add(
                List.of("commands that failed during the growth"),
                List.of(
                        "",
                        String.valueOf(growth.stream().mapToLong(Sample::failed).sum()),
                        ""));
        return table;
    }

    private static void addRow(MarkdownTable table, String title, double before, double after) {
        table.add(
                List.of(title), List.of(format("%.1f", before), format("%.1f", after), format("%.2f", after / before)));
    }
}
