package dev.coracle.benchmarks;

import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The {@code bench wal} command, which compares the write-ahead log with raw disk writes and raw checksumming. All
 * files go into one new directory, which is deleted at the end, even after an interrupt.
 */
@Command(
        name = "wal",
        description = {
            "Benchmarks appends to the write-ahead log, and its replay.",
            "",
            "Each measurement alternates with a baseline: writing pre-encoded bytes with the same"
                    + " fdatasync calls, or reading large chunks and computing only a checksum. Compare the median"
                    + " ratios, which change little on a busy machine.",
        },
        mixinStandardHelpOptions = true)
final class WalBenchCommand implements Callable<Integer> {
    /** The size in bytes of a small record in the log replay benchmark. */
    static final int SMALL_RECORD = 128;

    static final int LARGE_RECORD = 16 << 10;

    private static final int LEAST_SEGMENT_BYTES = 1_000_000;
    private static final int MOST_SEGMENT_BYTES = 1_000_000_000;
    private static final String PREFIX = "coracle-bench-wal-";
    private static final List<Integer> BATCHES = List.of(1, 16, 256);

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--seconds",
            paramLabel = "SECONDS",
            defaultValue = "10",
            description =
                    "How long each line is measured, 1 to " + BenchCommand.MOST_SECONDS + "; default ${DEFAULT-VALUE}.")
    private int seconds;

    @Option(
            names = "--warm-up",
            paramLabel = "SECONDS",
            defaultValue = "3",
            description = "The warm-up before each measurement, 0 to " + BenchCommand.MOST_SECONDS
                    + "; default ${DEFAULT-VALUE}.")
    private int warmUpSeconds;

    @Option(
            names = "--segment-bytes",
            paramLabel = "BYTES",
            defaultValue = "64000000",
            description = "The size of a log segment, " + LEAST_SEGMENT_BYTES + " to " + MOST_SEGMENT_BYTES
                    + "; default ${DEFAULT-VALUE}.")
    private int segmentBytes;

    @Option(
            names = {"--data-dir", "--dir"},
            paramLabel = "DIR",
            description = "A directory on the file system to measure; default: the system's temporary directory. Needs"
                    + " five times --segment-bytes.")
    private @Nullable Path dataDirectory;

    @Option(names = "--json", paramLabel = "FILE", description = "Writes all results to this file.")
    private @Nullable Path json;

    /** Creates the command. Picocli sets its options. */
    WalBenchCommand() {}

    @Override
    public Integer call() throws IOException, StorageException {
        BenchCommand.validate(spec, seconds, warmUpSeconds, json);
        BenchCommand.require(
                spec,
                segmentBytes >= LEAST_SEGMENT_BYTES && segmentBytes <= MOST_SEGMENT_BYTES,
                "--segment-bytes",
                segmentBytes,
                "must be from " + LEAST_SEGMENT_BYTES + " to " + MOST_SEGMENT_BYTES);
        BenchmarkEnvironment session = new BenchmarkEnvironment(BenchCommand.newDirectory(dataDirectory, PREFIX));
        try (session) {
            run(session);
        } catch (IOException | StorageException | RuntimeException e) {
            if (!session.isInterrupted()) {
                throw e;
            }
        }
        return session.isInterrupted() ? BenchCommand.INTERRUPTED : 0;
    }

    private void run(BenchmarkEnvironment session) throws IOException, StorageException {
        PrintWriter out = spec.commandLine().getOut();
        WalBenchmarkReport report = new WalBenchmarkReport(
                MachineDescription.here(session.directory()),
                ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage(),
                segmentBytes,
                warmUpSeconds,
                seconds,
                new ArrayList<>(),
                new ArrayList<>());
        long warmUpNanos = TimeUnit.SECONDS.toNanos(warmUpSeconds);
        long nanos = TimeUnit.SECONDS.toNanos(seconds);
        report.printHead(out);
        WalBenchmarkReport.printAppendHead(out);
        for (int entries : BATCHES) {
            Path directory = Files.createDirectory(session.directory().resolve("append-" + entries));
            try (WalAppendBenchmark appends = new WalAppendBenchmark(directory, entries, segmentBytes)) {
                report.add(appends.measure(warmUpNanos, nanos, session::isInterrupted), out);
            }
            BenchmarkEnvironment.delete(directory);
        }
        WalBenchmarkReport.printReplayHead(out);
        for (int bytes : List.of(SMALL_RECORD, LARGE_RECORD)) {
            Path directory = Files.createDirectory(session.directory().resolve("replay-" + bytes));
            report.add(
                    new WalReplayBenchmark(directory, bytes, segmentBytes)
                            .measure(warmUpNanos, nanos, session::isInterrupted),
                    out);
            BenchmarkEnvironment.delete(directory);
        }
        if (json != null) {
            report.writeJson(json);
        }
    }
}
