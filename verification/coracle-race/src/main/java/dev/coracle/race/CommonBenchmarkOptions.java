package dev.coracle.race;

import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The command-line options that all benchmark subcommands share. */
public final class CommonBenchmarkOptions {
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
            description = "How long one measurement takes; default ${DEFAULT-VALUE}.")
    private int seconds;

    @Option(
            names = "--warm-seconds",
            paramLabel = "SECONDS",
            defaultValue = "60",
            description = "How long each cluster gets requests before it is measured; default ${DEFAULT-VALUE}.")
    private int warmSeconds;

    @Option(names = "--dir", paramLabel = "DIR", description = BenchmarkOptions.DIRECTORY)
    private @Nullable Path directory;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    @SuppressWarnings("unused") // Picocli handles this option itself.
    private boolean help;

    /** Creates the options with their defaults. The command-line parser, picocli, fills them in later. */
    CommonBenchmarkOptions() {}

    /** Validates the options, and returns the directory for the servers' files. */
    public Path check(CommandSpec spec) {
        if (turns < 1 || seconds < 1 || warmSeconds < 1) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(), "--turns, --seconds and --warm-seconds must be at least 1");
        }
        return BenchmarkOptions.directory(spec, directory);
    }

    public int turns() {
        return turns;
    }

    public Duration turn() {
        return Duration.ofSeconds(seconds);
    }

    public Duration warmUp() {
        return Duration.ofSeconds(warmSeconds);
    }

    /** Describes the measurement method in one sentence. */
    public String text() {
        return BenchmarkReportPrinter.format(
                "%d s to warm up; the median of %d turns of %d s, with the least and the most.",
                warmSeconds, turns, seconds);
    }
}
