package dev.coracle.race;

import dev.coracle.benchmarks.Machine;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The command {@code race store}. */
@Command(
        name = "store",
        description = "Measures the store: three durable members in processes of their own, and connected clients.")
final class StoreRaceCommand implements Callable<Integer> {
    /** What can be measured. */
    enum Part {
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

    @Option(
            names = "--turns",
            paramLabel = "NUMBER",
            defaultValue = "3",
            description = "How often everything is measured; default ${DEFAULT-VALUE}.")
    private int turns;

    @Option(
            names = "--seconds",
            paramLabel = "SECONDS",
            defaultValue = "3",
            description = "How long a turn takes; default ${DEFAULT-VALUE}.")
    private int seconds;

    @Option(
            names = "--warm-seconds",
            paramLabel = "SECONDS",
            defaultValue = "60",
            description = "How long each cluster gets requests before it is measured; default ${DEFAULT-VALUE}.")
    private int warmSeconds;

    @Option(names = "--dir", paramLabel = "DIR", description = RaceOptions.DIRECTORY)
    private @Nullable Path directory;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    @SuppressWarnings("unused") // Picocli looks at the option itself.
    private boolean help;

    /** Picocli sets the options. */
    StoreRaceCommand() {}

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        if (turns < 1 || seconds < 1 || warmSeconds < 1) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(), "--turns, --seconds and --warm-seconds must be at least 1");
        }
        Path parent = RaceOptions.directory(spec, directory);
        Machine machine = Machine.here(parent);
        PrintWriter out = spec.commandLine().getOut();
        out.printf(
                "%d durable servers with %s in processes of their own, their clients in one more, over loopback.%n"
                        + "%d s to warm up; the median of %d turns of %d s, with the least and the most.%n",
                Node.COUNT, Servers.HEAP, warmSeconds, turns, seconds);
        Report.printMachine(machine, out);
        try (Trials trials = new Trials(parent)) {
            StoreRace race = new StoreRace(trials, Duration.ofSeconds(warmSeconds), Duration.ofSeconds(seconds), turns);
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
        } catch (TrialException e) {
            spec.commandLine().getErr().println("coracle race store: " + e.getMessage());
            return CommandLine.ExitCode.SOFTWARE;
        }
        Report.warnOfMemory(machine, out);
        return CommandLine.ExitCode.OK;
    }
}
