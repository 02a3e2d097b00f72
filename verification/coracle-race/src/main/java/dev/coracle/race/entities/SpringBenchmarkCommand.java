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
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The {@code race spring} command, which compares a web service on entities with the same service on PostgreSQL. */
@Command(
        name = "spring",
        defaultValueProvider = SpringBenchmarkCommand.Defaults.class,
        description =
                "Benchmarks a Spring Boot service on entities, against PostgreSQL or another build of Coracle. Needs Linux and wrk.")
public final class SpringBenchmarkCommand implements Callable<Integer> {
    /** Keeps a run to about four minutes. */
    static final class Defaults implements CommandLine.IDefaultValueProvider {
        @Override
        public @Nullable String defaultValue(CommandLine.Model.ArgSpec argument) {
            return argument instanceof CommandLine.Model.OptionSpec option
                    ? Map.of("--seconds", "2", "--warm-seconds", "40").get(option.longestName())
                    : null;
        }
    }

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--postgres",
            paramLabel = "DIR",
            description = "Compare with the PostgreSQL programs in this directory, which pg_config --bindir prints.")
    private @Nullable Path postgres;

    @Option(
            names = "--jars",
            paramLabel = "DIR",
            description = "Compare with another build of Coracle, whose jars are in this directory.")
    private @Nullable Path jars;

    @Option(names = "--wrk", paramLabel = "PROGRAM", description = "The load generator; default ${DEFAULT-VALUE}.")
    private String wrk = "wrk";

    @Option(
            names = "--jvm-option",
            paramLabel = "OPTION",
            description = "An option for both services' JVMs, instead of -XX:TieredStopAtLevel=1. May be repeated.")
    private List<String> jvmOptions = List.of("-XX:TieredStopAtLevel=1");

    @Mixin
    private CommonBenchmarkOptions options;

    SpringBenchmarkCommand() {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        Path parent = options.check(spec);
        check();
        MachineDescription machine = MachineDescription.here(parent);
        PrintWriter out = spec.commandLine().getOut();
        out.printf(
                "3 Spring Boot processes per service with %s, over loopback.%n%s%n",
                String.join(" ", jvmOptions), options.text());
        BenchmarkReportPrinter.printMachine(machine, out);
        try (BenchmarkProcessManager processes = new BenchmarkProcessManager(parent)) {
            run(processes, out);
        } catch (BenchmarkFailedException | SQLException e) {
            spec.commandLine().getErr().println("coracle race spring: " + e.getMessage());
            return CommandLine.ExitCode.SOFTWARE;
        }
        BenchmarkReportPrinter.warnOfMemory(machine, out);
        return CommandLine.ExitCode.OK;
    }

    private void run(BenchmarkProcessManager processes, PrintWriter out)
            throws IOException, InterruptedException, BenchmarkFailedException, SQLException {
        WrkLoadGenerator generator = new WrkLoadGenerator(processes, wrk);
        SpringBenchmark benchmark = new SpringBenchmark(generator, options, out);
        SpringService entities = new SpringService(processes, jvmOptions);
        entities.startOnEntities(null);
        benchmark.warmUp(entities);
        if (postgres == null) {
            SpringService other = new SpringService(processes, jvmOptions);
            other.startOnEntities(jars);
            benchmark.warmUp(other);
            benchmark.compare(entities, other, load -> load, "the other build");
            benchmark.countWakeUps(other, "the other build");
            benchmark.countWakeUps(entities, "this build");
        } else {
            try (PostgresServers database = new PostgresServers(processes, postgres)) {
                database.start();
                SpringService sql = new SpringService(processes, jvmOptions);
                sql.startOnPostgres(database);
                benchmark.warmUp(sql);
                benchmark.compare(
                        entities,
                        sql,
                        WebLoad::baseline,
                        "PostgreSQL, whose controller always blocks and whose reads are never stale");
                benchmark.countWakeUps(entities, "this build");
            }
        }
        if (generator.totalFailed() > 0) {
            throw new BenchmarkFailedException(generator.totalFailed() + " requests failed, including the warm-up");
        }
    }

    private void check() throws InterruptedException {
        EntityBenchmarkCommand.checkPostgres(spec, postgres);
        if (jars != null && !Files.isDirectory(jars)) {
            throw usageError("--jars: " + jars + " must name a directory with Coracle's jars");
        }
        try {
            new ProcessBuilder(wrk, "--version")
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start()
                    .waitFor();
        } catch (IOException e) {
            throw usageError("--wrk: cannot run " + wrk + "; install wrk, for example with apt install wrk");
        }
        if ((postgres == null) == (jars == null)) {
            throw usageError("Specify either --postgres or --jars, for example --postgres \"$(pg_config --bindir)\"");
        }
        if (!Files.exists(LinuxCounters.STAT)) {
            throw usageError("This benchmark needs Linux, because it reads " + LinuxCounters.STAT);
        }
    }

    private ParameterException usageError(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
