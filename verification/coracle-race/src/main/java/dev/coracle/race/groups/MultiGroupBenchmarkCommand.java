package dev.coracle.race.groups;

import dev.coracle.benchmarks.MachineDescription;
import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkNode;
import dev.coracle.race.BenchmarkProcessManager;
import dev.coracle.race.BenchmarkReportPrinter;
import dev.coracle.race.CommonBenchmarkOptions;
import dev.coracle.race.MarkdownTable;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code race groups} command, which benchmarks hosts that run many Raft groups. */
@Command(name = "groups", description = "Benchmarks three durable hosts with many groups.")
public final class MultiGroupBenchmarkCommand implements Callable<Integer> {
    /** The measurements that this command offers. */
    public enum Part {
        RATE,
        SINGLE,
        SIZE,
        BLOCKED,
        GROW,
        CREATE,
        SERVICE
    }

    @Spec
    private CommandSpec spec;

    @Parameters(
            paramLabel = "PART",
            description = "service: a few requests in flight, through any host, in a new and in a warm process."
                    + " rate: of 30 and of 100 groups. single: one hosted group beside a single Raft. size: what a"
                    + " host of 256 groups needs, and how long its failover and its start take. blocked: the latency"
                    + " of the other groups while eight state machines block. grow: from three hosts to six, with three replicas of each group."
                    + " create: creating and deleting groups. Default: all.")
    private List<Part> parts = List.of(Part.values());

    @Mixin
    private CommonBenchmarkOptions options;

    /** Creates the command. Picocli then sets its option fields. */
    MultiGroupBenchmarkCommand() {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        Path parent = options.check(spec);
        MachineDescription machine = MachineDescription.here(parent);
        PrintWriter out = spec.commandLine().getOut();
        out.printf(
                "%d durable hosts over loopback, with commands of %d bytes.%n%s%n",
                BenchmarkNode.COUNT, BlockingCounterStateMachine.COMMAND_BYTES, options.text());
        BenchmarkReportPrinter.printMachine(machine, out);
        try (BenchmarkProcessManager trials = new BenchmarkProcessManager(parent)) {
            MultiGroupBenchmark race =
                    new MultiGroupBenchmark(trials, options.warmUp(), options.turn(), options.turns());
            for (Part part : parts) {
                MarkdownTable table = switch (part) {
                    case SERVICE ->
                        new WebTrafficBenchmark(trials, options.warmUp(), options.turn(), options.turns()).run();
                    case RATE -> race.rate();
                    case SINGLE -> race.single();
                    case SIZE -> race.size();
                    case BLOCKED -> race.blocked();
                    case CREATE -> new GroupCreationBenchmark(trials).run();
                    case GROW ->
                        new ScaleOutBenchmark(
                                        trials, options.warmUp(), options.turn().multipliedBy(options.turns()))
                                .run();
                };
                table.print(out);
                out.println();
            }
        } catch (BenchmarkFailedException e) {
            spec.commandLine().getErr().println("coracle race groups: " + e.getMessage());
            return CommandLine.ExitCode.SOFTWARE;
        }
        BenchmarkReportPrinter.warnOfMemory(machine, out);
        return CommandLine.ExitCode.OK;
    }
}
