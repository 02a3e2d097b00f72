package dev.coracle.race;

import dev.coracle.benchmarks.MachineDescription;
import dev.coracle.race.distance.DistanceBenchmarkCommand;
import dev.coracle.race.effects.OutboxBenchmarkCommand;
import dev.coracle.race.entities.EntityBenchmarkCommand;
import dev.coracle.race.entities.SpringBenchmarkCommand;
import dev.coracle.race.groups.MultiGroupBenchmarkCommand;
import dev.coracle.race.store.StoreBenchmarkCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The {@code race} command, which benchmarks Coracle against other Raft implementations. */
@Command(
        name = "race",
        subcommands = {
            StoreBenchmarkCommand.class,
            MultiGroupBenchmarkCommand.class,
            OutboxBenchmarkCommand.class,
            EntityBenchmarkCommand.class,
            SpringBenchmarkCommand.class,
            DistanceBenchmarkCommand.class
        },
        description = {
            "Benchmarks Coracle and other Raft implementations under the same load.",
            "",
            "Each system runs three durable nodes and their callers in a dedicated process, and"
                    + " acknowledges a write once a majority has it on disk. The systems run alternately, and the"
                    + " table shows the medians.",
        })
final class BenchmarkCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    @SuppressWarnings("unused") // Picocli handles this option itself.
    private boolean help;

    @Mixin
    private BenchmarkOptions options;

    /** Creates the command, whose options picocli sets later. */
    BenchmarkCommand() {}

    /** Runs the command and exits: with 0 on success, 1 if a benchmarked system failed, or 2 for invalid arguments. */
    public static void main(String[] arguments) {
        System.exit(commandLine().execute(arguments));
    }

    /** Returns the picocli command line that {@link #main} executes, with all its type converters. */
    static CommandLine commandLine() {
        return new CommandLine(new BenchmarkCommand())
                .setCommandName("coracle race")
                .registerConverter(SystemUnderTest.class, title -> EnumDisplayNames.parse(SystemUnderTest.class, title))
                .registerConverter(ClientLocation.class, title -> EnumDisplayNames.parse(ClientLocation.class, title))
                .registerConverter(
                        BenchmarkRequestType.class, title -> EnumDisplayNames.parse(BenchmarkRequestType.class, title))
                .registerConverter(
                        StoreBenchmarkCommand.Part.class,
                        title -> EnumDisplayNames.parse(StoreBenchmarkCommand.Part.class, title))
                .registerConverter(
                        MultiGroupBenchmarkCommand.Part.class,
                        title -> EnumDisplayNames.parse(MultiGroupBenchmarkCommand.Part.class, title))
                .registerConverter(
                        OutboxBenchmarkCommand.Part.class,
                        title -> EnumDisplayNames.parse(OutboxBenchmarkCommand.Part.class, title))
                .registerConverter(
                        EntityBenchmarkCommand.Part.class,
                        title -> EnumDisplayNames.parse(EntityBenchmarkCommand.Part.class, title))
                .registerConverter(
                        AeronIdleStrategy.class, title -> EnumDisplayNames.parse(AeronIdleStrategy.class, title));
    }

    /** Returns the benchmark plan that the options describe. */
    BenchmarkPlan plan() {
        return options.plan();
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        BenchmarkPlan plan = plan();
        Path parent = options.directory();
        MachineDescription machine = MachineDescription.here(parent);
        PrintWriter progress = spec.commandLine().getErr();
        PrintableResults findings;
        boolean complete;
        try (BenchmarkProcessManager trials = new BenchmarkProcessManager(parent)) {
            if (plan.mode() == BenchmarkPlan.Mode.FAILOVER) {
                FailoverResultTable table = new FailoverResultTable(plan);
                complete = new FailoverBenchmark(plan, trials, progress, table).run();
                findings = table;
            } else {
                BenchmarkResults results = new BenchmarkResults();
                complete = new ThroughputAndLatencyBenchmark(plan, trials, progress, results).run();
                findings = new ResultTable(plan, results);
            }
        }
        BenchmarkReportPrinter.print(plan, machine, findings, spec.commandLine().getOut());
        return complete ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
    }
}
