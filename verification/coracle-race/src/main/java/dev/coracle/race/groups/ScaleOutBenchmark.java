package dev.coracle.race.groups;

import static dev.coracle.race.BenchmarkReportPrinter.format;

import dev.coracle.HostClient;
import dev.coracle.Proposer;
import dev.coracle.race.AeronIdleStrategy;
import dev.coracle.race.BenchmarkClusterConfig;
import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkJar;
import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkProcess;
import dev.coracle.race.BenchmarkProcessManager;
import dev.coracle.race.BenchmarkSample;
import dev.coracle.race.ClusterTimeoutSettings;
import dev.coracle.race.LoadProfile;
import dev.coracle.race.MarkdownTable;
import dev.coracle.race.MeasuringLoadGenerator;
import dev.coracle.race.SystemUnderTest;
import dev.coracle.race.groups.ScaleOutHostMain.Figure;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Grows a cluster from three hosts to six under a steady load of commands in client sessions, and compares the resource
 * usage per host before and after.
 */
final class ScaleOutBenchmark {
    private static final LoadProfile STEADY = LoadProfile.random(500);
    private static final long STEP_MILLIS = 2_000;
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    /** The resource usage and latency, averaged over all hosts. */
    private record Needs(
            double stateBytes, double heapBytes, double bytesPerSecond, double processorShare, double p99Millis) {}

    private final BenchmarkProcessManager trials;
    private final Duration warmUp;
    private final Duration time;
    private final BenchmarkClusterConfig site;
    private final List<BenchmarkProcess> processes = new ArrayList<>();

    ScaleOutBenchmark(BenchmarkProcessManager trials, Duration warmUp, Duration time)
            throws IOException, BenchmarkFailedException {
        this.trials = trials;
        this.warmUp = warmUp;
        this.time = time;
        site = trials.newSite(ClusterTimeoutSettings.USUAL, AeronIdleStrategy.YIELD);
    }

    MarkdownTable run() throws IOException, InterruptedException, BenchmarkFailedException {
        try (HostClient client = HostClient.builder()
                .addresses(ScaleOutHostMain.address(site, 0))
                .requestTimeout(Duration.ofSeconds(60))
                .open()) {
            startThree();
            List<? extends Proposer<byte[], ?>> sessions =
                    client.shards(ScaleOutHostMain.SHARDS, ScaleOutHostMain.TYPE).all().stream()
                            .map(shard -> shard.openSession().join())
                            .toList();
            fill(sessions);
            MeasuringLoadGenerator meter = new MeasuringLoadGenerator(BlockingCounterStateMachine.commandsTo(sessions));
            Needs before = measure(meter);

            // Pause the rebalancing of replicas while three more JVMs start, so that their startup does not disturb the
            // measurement.
            client.pauseMoves().join();
            startThree();
            double emptyBytes =
                    Double.parseDouble(processes.get(BenchmarkNode.COUNT).ask(Figure.HEAP.name(), Duration.ZERO));
            long started = sum(Figure.STARTED_REPLICAS);
            long beginNanos = System.nanoTime();
            client.resumeMoves().join();
            List<BenchmarkSample> growth = new ArrayList<>();
            MeasuringLoadGenerator growing =
                    new MeasuringLoadGenerator(BlockingCounterStateMachine.commandsTo(sessions));
            do {
                growth.add(growing.measure(STEADY, STEP_MILLIS));
                if (System.nanoTime() - beginNanos > PATIENCE.toNanos()) {
                    throw new BenchmarkFailedException(
                            "the moves did not end: " + client.placement().join());
                }
            } while (!client.placement().join().isSettled());
            double seconds = (System.nanoTime() - beginNanos) / 1e9;
            long moved = sum(Figure.STARTED_REPLICAS) - started;
            return table(before, measure(meter), emptyBytes, growth, growing.p99Millis(), seconds, moved);
        } finally {
            trials.discard(processes.stream().map(BenchmarkProcess::process).toList(), site);
        }
    }

    private void startThree() throws IOException, InterruptedException, BenchmarkFailedException {
        for (int i = 0; i < BenchmarkNode.COUNT; i++) {
            processes.add(trials.start(BenchmarkJar.of(SystemUnderTest.CORACLE)
                    .command(
                            List.of(BenchmarkHostProcesses.SMALL_HEAP, "-XX:TieredStopAtLevel=1"),
                            ScaleOutHostMain.class,
                            List.of(String.valueOf(processes.size())),
                            site)));
        }
        // This call serves only to wait for the hosts. A host process responds only after it has started.
        sum(Figure.WRITTEN);
    }

    private static void fill(List<? extends Proposer<byte[], ?>> shards) {
        for (int i = 0; i < ScaleOutHostMain.KEPT_COMMANDS / 10; i++) {
            CompletableFuture.allOf(shards.stream()
                            .flatMap(shard -> Stream.generate(
                                            () -> shard.propose(new byte[BlockingCounterStateMachine.COMMAND_BYTES]))
                                    .limit(10))
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
        }
    }

    private Needs measure(MeasuringLoadGenerator meter) throws InterruptedException, BenchmarkFailedException {
        meter.measure(STEADY, warmUp.toMillis());
        long written = sum(Figure.WRITTEN);
        long nanos = sum(Figure.PROCESSOR_NANOS);
        BenchmarkSample sample = meter.measure(STEADY, time.toMillis());
        double hosts = processes.size();
        double share = (sum(Figure.PROCESSOR_NANOS) - nanos) / hosts / time.toNanos();
        double rate = (sum(Figure.WRITTEN) - written) / hosts / time.toMillis() * 1_000;
        return new Needs(sum(Figure.STATES) / hosts, sum(Figure.HEAP) / hosts, rate, share, sample.p99Millis());
    }

    private long sum(Figure figure) throws InterruptedException, BenchmarkFailedException {
        long sum = 0;
        for (BenchmarkProcess process : processes) {
            sum += Long.parseLong(process.ask(figure.name(), Duration.ZERO));
        }
        return sum;
    }

    private static MarkdownTable table(
            Needs before,
            Needs after,
            double emptyBytes,
            List<BenchmarkSample> growth,
            double growthP99Millis,
            double seconds,
            long moved) {
        MarkdownTable table = new MarkdownTable(
                List.of(format("%d shards with three replicas, %s", ScaleOutHostMain.SHARD_COUNT, STEADY.text())),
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
                growth.stream().mapToDouble(BenchmarkSample::p99Millis).max().orElseThrow());
        int least = ScaleOutHostMain.SHARD_COUNT * BenchmarkNode.COUNT / 2;
        table.add(
                List.of(format("replicas moved, where %d must", least)),
                List.of("", String.valueOf(moved), format("%.2f", (double) moved / least)));
        table.add(
                List.of("commands that failed during the growth"),
                List.of(
                        "",
                        String.valueOf(growth.stream()
                                .mapToLong(BenchmarkSample::failed)
                                .sum()),
                        ""));
        return table;
    }

    private static void addRow(MarkdownTable table, String title, double before, double after) {
        table.add(
                List.of(title), List.of(format("%.1f", before), format("%.1f", after), format("%.2f", after / before)));
    }
}
