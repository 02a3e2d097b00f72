package dev.coracle.race.store;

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
import java.util.concurrent.ExecutionException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code race store} command, which benchmarks the key-value store and its locks. */
@Command(
        name = "store",
        description = "Measures the store: three durable members in processes of their own, and connected clients.")
public final class StoreBenchmarkCommand implements Callable<Integer> {
    /** The measurements that this command offers. */
    public enum Part {
        PUTS,
        HANDOVERS,
        QUEUE,
        SCALE,
        ETCD
    }

    @Spec
    private CommandSpec spec;

    @Parameters(
            paramLabel = "PART",
            description = "puts: with 64 in flight. handovers: of one lock among 8, beside Curator on ZooKeeper. queue:"
                    + " the processor time of a handover with 10 and with 10,000 waiters. scale:"
                    + " the time of a request with 100,000 keys, 10,000 held locks and 1,000 watches, and with a tenth"
                    + " of each. etcd: puts and gets through etcd's API, beside etcd. Default: all but etcd.")
    private List<Part> parts = List.of(Part.PUTS, Part.HANDOVERS, Part.QUEUE, Part.SCALE);

    @Option(
            names = "--etcd",
            paramLabel = "PROGRAM",
            description = "The server for the part etcd; default: etcd on the PATH.")
    private String etcd = "etcd";

    @Mixin
    private CommonBenchmarkOptions options;

    /** Creates the command. The command-line parser, picocli, fills in its options later. */
    StoreBenchmarkCommand() {}

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        Path parent = options.check(spec);
        MachineDescription machine = MachineDescription.here(parent);
        PrintWriter out = spec.commandLine().getOut();
        out.printf(
                "%d durable servers with %s in processes of their own, their clients in one more, over loopback.%n%s%n",
                BenchmarkNode.COUNT, BenchmarkServerCluster.HEAP, options.text());
        BenchmarkReportPrinter.printMachine(machine, out);
        try (BenchmarkProcessManager trials = new BenchmarkProcessManager(parent)) {
            StoreBenchmark race = new StoreBenchmark(trials, options.warmUp(), options.turn(), options.turns());
            for (Part part : parts) {
                MarkdownTable table = switch (part) {
                    case PUTS -> race.puts();
                    case HANDOVERS -> race.handovers();
                    case QUEUE -> race.queue();
                    case SCALE -> race.scale();
                    case ETCD -> race.etcd(etcd);
                };
                table.print(out);
                out.println();
            }
        } catch (BenchmarkFailedException e) {
            spec.commandLine().getErr().println("coracle race store: " + e.getMessage());
            return CommandLine.ExitCode.SOFTWARE;
        }
        BenchmarkReportPrinter.warnOfMemory(machine, out);
        return CommandLine.ExitCode.OK;
    }
}
