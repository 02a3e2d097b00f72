package dev.coracle.race.distance;

import static dev.coracle.race.BenchmarkReportPrinter.format;

import dev.coracle.benchmarks.MachineDescription;
import dev.coracle.race.BenchmarkProcessManager;
import dev.coracle.race.BenchmarkReportPrinter;
import dev.coracle.race.BenchmarkSample;
import dev.coracle.race.CommonBenchmarkOptions;
import dev.coracle.race.LoadProfile;
import dev.coracle.race.MarkdownTable;
import dev.coracle.race.MeasuringLoadGenerator;
import dev.coracle.race.MedianAndRange;
import dev.coracle.race.distance.DistantCluster.Load;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The {@code race distance} command, which compares latencies with the least that the network and the disk allow. */
@Command(
        name = "distance",
        description = "Measures the latency of each kind of request with a delayed network and disk, on three hosts in"
                + " one process.")
public final class DistanceBenchmarkCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Option(
            names = "--round-trip",
            paramLabel = "MILLISECONDS",
            defaultValue = "20",
            description = "The round-trip time between any two hosts; default ${DEFAULT-VALUE}.")
    private int roundTripMillis;

    @Option(
            names = "--sync",
            paramLabel = "MILLISECONDS",
            defaultValue = "5",
            description = "The minimum time of a sync; default ${DEFAULT-VALUE}.")
    private int syncMillis;

    @Option(
            names = "--rate",
            paramLabel = "NUMBER",
            defaultValue = "300",
            description = "The requests per second; default ${DEFAULT-VALUE}.")
    private int rate;

    @Mixin
    private CommonBenchmarkOptions options;

    DistanceBenchmarkCommand() {}

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        require("--round-trip", roundTripMillis, 200);
        require("--sync", syncMillis, 100);
        require("--rate", rate, 10_000);
        Path parent = options.check(spec);
        MarkdownTable table =
                new MarkdownTable(List.of("request", "at"), List.of("limit, ms", "median, ms", "median / limit"));
        try (BenchmarkProcessManager trials = new BenchmarkProcessManager(parent);
                DistantCluster cluster = new DistantCluster()) {
            cluster.start(trials.newDirectory(), Duration.ofMillis(roundTripMillis), Duration.ofMillis(syncMillis));
            for (Load load : DistantCluster.LOADS) {
                medianMillis(cluster, load, options.warmUp().dividedBy(DistantCluster.LOADS.size()));
            }
            for (Load load : DistantCluster.LOADS) {
                // On average, a write also waits for half of the sync that is in progress.
                double limit = load.roundTrips() * roundTripMillis + 1.5 * load.syncs() * syncMillis;
                double[] ratios = new double[options.turns()];
                for (int turn = 0; turn < ratios.length; turn++) {
                    ratios[turn] = medianMillis(cluster, load, options.turn()) / limit;
                }
                MedianAndRange ratio = MedianAndRange.of(ratios);
                table.add(
                        List.of(load.name(), load.atLeader() ? "the leader" : "a follower"),
                        List.of(
                                format("%.1f", limit),
                                format("%.1f", ratio.median() * limit),
                                BenchmarkReportPrinter.text("%.2f", ratio)));
            }
        }
        PrintWriter out = spec.commandLine().getOut();
        out.println(format(
                "A round trip of %d ms, a sync of %d ms, and %d requests a second. %s",
                roundTripMillis, syncMillis, rate, options.text()));
        BenchmarkReportPrinter.printMachine(MachineDescription.here(parent), out);
        table.print(out);
        out.flush();
        return CommandLine.ExitCode.OK;
    }

    private void require(String option, int value, int most) {
        if (value < 1 || value > most) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(), option + ": " + value + " must be from 1 to " + most);
        }
    }

    private double medianMillis(DistantCluster cluster, Load load, Duration duration) throws InterruptedException {
        BenchmarkSample sample = new MeasuringLoadGenerator(() -> cluster.send(load))
                .measure(LoadProfile.random(rate), duration.toMillis());
        if (sample.failed() > 0) {
            throw new IllegalStateException(load.name() + ": " + sample.failed() + " requests failed; lower --rate");
        }
        return sample.p50Millis();
    }
}
