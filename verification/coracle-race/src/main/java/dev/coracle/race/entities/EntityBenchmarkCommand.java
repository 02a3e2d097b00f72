package dev.coracle.race.entities;

import dev.coracle.benchmarks.MachineDescription;
import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.race.BenchmarkProcessManager;
import dev.coracle.race.BenchmarkReportPrinter;
import dev.coracle.race.CommonBenchmarkOptions;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code race entities} command, which compares entities with a hand-written state machine and PostgreSQL. */
@Command(
        name = "entities",
        description =
                "Benchmarks entities on three durable hosts, against a hand-written state machine and PostgreSQL.")
public final class EntityBenchmarkCommand implements Callable<Integer> {
    private static final int MAX_ACCOUNTS = 1_000_000;

    /** The benchmarks that this command can run. */
    public enum Part {
        DEPOSITS,
        SCALE,
        TASKS,
        JOBS
    }

    @Spec
    private CommandSpec spec;

    @Parameters(
            paramLabel = "PART",
            description = "deposits: beside a hand-written machine, and all to one account. scale: rate and heap with"
                    + " 20 times the accounts, each with a timer and a key, beside twice the accounts. tasks: completed tasks a"
                    + " second, beside plain deposits. jobs: seconds for an import, an export, lists, searches, a backup"
                    + " and commands with effects, on hosts in this process. Default: all.")
    private List<Part> parts = List.of(Part.values());

    @Option(
            names = "--postgres",
            paramLabel = "DIR",
            description = "The folder with PostgreSQL's programs, which pg_config --bindir prints. With it, the"
                    + " part deposits also measures those with a key, a booking and an event, beside PostgreSQL,"
                    + " and the part jobs runs on PostgreSQL too.")
    private @Nullable Path postgres;

    @Option(
            names = "--accounts",
            paramLabel = "NUMBER",
            defaultValue = "100000",
            description = "How many accounts there are; default ${DEFAULT-VALUE}.")
    private int accounts;

    @Option(names = "--processes", description = "Give each host a process of its own. They need longer to warm up.")
    private boolean processes;

    @Mixin
    private CommonBenchmarkOptions options;

    EntityBenchmarkCommand() {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        Path parent = options.check(spec);
        check();
        MachineDescription machine = MachineDescription.here(parent);
        PrintWriter out = spec.commandLine().getOut();
        out.printf(
                "3 durable hosts of %d shards in %s with %s, their client in another, over loopback.%n%s%n",
                EntityBenchmarkHostMain.SHARDS,
                processes ? "a process each" : "one process",
                EntityBenchmarkCluster.HEAP,
                options.text());
        BenchmarkReportPrinter.printMachine(machine, out);
        try (BenchmarkProcessManager trials = new BenchmarkProcessManager(parent)) {
            EntityBenchmark race = new EntityBenchmark(trials, options, accounts, processes, out);
            for (Part part : parts) {
                switch (part) {
                    case DEPOSITS -> race.deposits(postgres);
                    case SCALE -> race.scale();
                    case TASKS -> race.tasks();
                    case JOBS -> new BulkJobBenchmark(trials, accounts).run(options.turns(), postgres, out);
                }
            }
        } catch (BenchmarkFailedException | SQLException | CompletionException e) {
            Stream.concat(Stream.of(e), Stream.of(e.getSuppressed()))
                    .forEach(
                            each -> spec.commandLine().getErr().println("coracle race entities: " + each.getMessage()));
            return CommandLine.ExitCode.SOFTWARE;
        }
        BenchmarkReportPrinter.warnOfMemory(machine, out);
        return CommandLine.ExitCode.OK;
    }

    private void check() {
        if (accounts < 1 || accounts > MAX_ACCOUNTS) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--accounts: " + accounts + " must be from 1 to " + MAX_ACCOUNTS
                            + "; the part scale opens 22 times as many");
        }
        checkPostgres(spec, postgres);
    }

    static void checkPostgres(CommandSpec spec, @Nullable Path postgres) {
        if (postgres != null && !hasPrograms(postgres)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--postgres: " + postgres
                            + " must name a folder with initdb, postgres and pg_ctl; install PostgreSQL, and ask pg_config --bindir");
        }
    }

    private static boolean hasPrograms(Path folder) {
        return Stream.of("initdb", "postgres", "pg_ctl").map(folder::resolve).allMatch(Files::isExecutable);
    }
}
