package dev.coracle.benchmarks;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * The settings and results of a benchmark run. Measurements are added as the run proceeds.
 *
 * @param machine the machine on which the run took place
 * @param nodes the number of members, all in one process
 * @param sizeBytes the size of a proposal
 * @param via the members to which requests are sent
 * @param readPercent the percentage of requests that are linearizable reads instead of proposals
 * @param warmUpSeconds the warm-up time before each measurement
 * @param seconds the duration of each measurement
 * @param measurements one measurement for each number of proposals in flight
 */
record BenchmarkReport(
        MachineDescription machine,
        int nodes,
        int sizeBytes,
        ProposalTarget via,
        int readPercent,
        int warmUpSeconds,
        int seconds,
        List<ThroughputAndLatencyResult> measurements) {
    private static final String HEAD = "%9s %12s %9s %9s %9s %10s %12s %11s %9s %9s %10s%n";

    // The format of a table row. Its column widths must match those of the header, HEAD.
    @SuppressWarnings("InlineFormatString")
    private static final String ROW = "%,9d %,12.0f %,9.0f %,9.0f %,9.0f %,10.1f %,12.0f %,11.0f %,9.0f %9.2f %10.2f%n";

    /** Prints the benchmark's setup and the table's header. */
    void printHead(PrintWriter out) {
        out.printf(
                "%d nodes in one process over loopback, proposals of %,d bytes to %s, %d s after a warm-up of %d s%n",
                nodes, sizeBytes, via.text(), seconds, warmUpSeconds);
        if (readPercent > 0) {
            out.printf("of which %d %% are linearizable reads instead, counted as proposals below%n", readPercent);
        }
        out.printf(
                "%d cores, %s, %s, %s on %s%n",
                machine.cores(), machine.jvm(), machine.system(), machine.fileSystem(), machine.device());
        if (machine.isInMemory()) {
            out.println(
                    "Note: this file system is in memory, and an fdatasync costs nothing: choose another --data-dir");
        }
        out.println();
        out.printf(
                HEAD,
                "",
                "proposals",
                "p50",
                "p99",
                "p99.9",
                "fsyncs",
                "KiB per",
                "fdatasyncs",
                "their",
                "p50 in",
                "proposals");
        out.printf(
                HEAD,
                "in flight",
                "a second",
                "µs",
                "µs",
                "µs",
                "per 1,000",
                "1,000",
                "a second",
                "p50 µs",
                "their p50",
                "for each");
        out.flush();
    }

    /** Prints one row of the table. */
    static void print(ThroughputAndLatencyResult row, PrintWriter out) {
        out.printf(
                Locale.ROOT,
                ROW,
                row.inFlight(),
                row.proposalsPerSecond(),
                row.p50Micros(),
                row.p99Micros(),
                row.p999Micros(),
                row.syncsPerThousand(),
                row.bytesPerThousand() / 1024,
                row.rawSyncsPerSecond(),
                row.rawP50Micros(),
                row.p50InRawSyncs(),
                row.proposalsPerRawSync());
        if (row.failed() > 0 || row.leaderChanged()) {
            out.printf(
                    Locale.ROOT,
                    "Note: %,d proposals failed%s%n",
                    row.failed(),
                    row.leaderChanged() ? ", and the leadership changed" : "");
        }
        out.flush();
    }

    /** Writes the benchmark's settings and results to a JSON file. */
    void writeJson(Path file) throws IOException {
        new ObjectMapper().writerWithDefaultPrettyPrinter().writeValue(file.toFile(), this);
    }
}
