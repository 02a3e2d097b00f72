package dev.coracle.benchmarks;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * The settings and results of a write-ahead log benchmark. Results are added as the run proceeds.
 *
 * @param machine the machine on which the run took place
 * @param loadAtStart the system's load average at the start, or a negative value if it is unknown
 * @param segmentBytes the size of a segment file
 * @param warmUpSeconds the warm-up time before each measurement
 * @param seconds the duration of each measurement
 * @param appends one result for each batch size
 * @param replays one result for each record size
 */
record WalBenchmarkReport(
        MachineDescription machine,
        double loadAtStart,
        int segmentBytes,
        int warmUpSeconds,
        int seconds,
        List<WalAppendBenchmark.Result> appends,
        List<WalReplayBenchmark.Result> replays) {
    /**
     * The performance target for appends: the log must reach at least this fraction of the rate of plain file writes.
     */
    private static final double APPEND_RATIO = 0.9;

    /** The performance target for replaying a log of small records, as the maximum number of nanoseconds per record. */
    private static final double SMALL_RECORD_NANOS = 100;

    private static final double LARGE_RECORD_RATIO = 0.5;

    /**
     * The performance target for memory allocation: the maximum number of bytes that each additional entry in a batch
     * may allocate. The target is not 0 because the log's index grows with the entries.
     */
    private static final double ENTRY_ALLOCATION = 1;

    private static final int PERCENT = 100;
    private static final String APPEND_HEAD = "%9s %8s %10s %10s %9s %8s %7s %10s %11s %9s %7s%n";

    @SuppressWarnings("InlineFormatString") // Kept next to the header format, whose columns it must match.
    private static final String APPEND_ROW = "%,9d %,8d %,10.0f %,10.0f %7.1f %% %8s %7s %,10.1f %,11.0f %9s %7s%n";

    private static final String REPLAY_HEAD = "%9s %10s %9s %10s %8s %7s %9s %9s %10s %8s %7s%n";

    @SuppressWarnings("InlineFormatString") // Kept next to the header format, whose columns it must match.
    private static final String REPLAY_ROW = "%,9d %,10d %,9.1f %,10.1f %8s %7s %,9.0f %,9.0f %8.1f %% %8s %7s%n";

    /** Prints the machine and the benchmark's settings. */
    void printHead(PrintWriter out) {
        out.printf(
                Locale.ROOT,
                "%d cores, %s, %s, %s on %s; load average %.2f; %d s for each line after a warm-up of %d s%n",
                machine.cores(),
                machine.jvm(),
                machine.system(),
                machine.fileSystem(),
                machine.device(),
                loadAtStart,
                seconds,
                warmUpSeconds);
        if (machine.isInMemory()) {
            out.println(
                    "Note: this file system is in memory, and an fdatasync costs nothing: choose another --data-dir");
        }
        out.println();
    }

    static void printAppendHead(PrintWriter out) {
        out.printf(
                "Entries of %d bytes, one fdatasync a batch; alternating with a bare loop of writes and"
                        + " fdatasyncs; own work is what the log takes without a disk%n%n",
                WalAppendBenchmark.ENTRY_BYTES);
        out.printf(
                APPEND_HEAD,
                "entries",
                "bytes",
                "batches",
                "bare loop",
                "log in",
                "",
                "",
                "own work",
                "allocated",
                "",
                "");
        out.printf(
                APPEND_HEAD,
                "a batch",
                "a batch",
                "a second",
                "a second",
                "parts",
                "target",
                "met",
                "us a batch",
                "B a batch",
                "B/entry<1",
                "met");
        out.flush();
    }

    /** Adds the result of one append benchmark to this report, and prints the result as a table row. */
    void add(WalAppendBenchmark.Result row, PrintWriter out) {
        appends.add(row);
        WalAppendBenchmark.Result first = appends.get(0);
        int more = row.entries() - first.entries();
        double each = more == 0 ? 0 : (row.allocatedBytes() - first.allocatedBytes()) / more;
        out.printf(
                Locale.ROOT,
                APPEND_ROW,
                row.entries(),
                row.bytes(),
                row.batchesPerSecond(),
                row.barePerSecond(),
                row.ratio() * PERCENT,
                ">= 90 %",
                met(row.ratio() >= APPEND_RATIO),
                row.ownNanos() / 1_000,
                row.allocatedBytes(),
                more == 0 ? "" : String.format(Locale.ROOT, "%.2f", each),
                more == 0 ? "" : met(each < ENTRY_ALLOCATION));
        out.flush();
    }

    static void printReplayHead(PrintWriter out) {
        out.printf("%nReplay from the page cache; alternating with reading the same files and their CRC-32C alone%n%n");
        out.printf(REPLAY_HEAD, "bytes", "", "ns", "of them", "", "", "MB", "CRC-32C", "replay in", "", "");
        out.printf(
                REPLAY_HEAD,
                "a record",
                "records",
                "a record",
                "processor",
                "target",
                "met",
                "a second",
                "MB/s",
                "parts",
                "target",
                "met");
        out.flush();
    }

    /** Records a replay result, and prints it as a table row. */
    void add(WalReplayBenchmark.Result row, PrintWriter out) {
        replays.add(row);
        boolean small = row.entryBytes() == WalBenchCommand.SMALL_RECORD;
        out.printf(
                Locale.ROOT,
                REPLAY_ROW,
                row.entryBytes(),
                row.records(),
                row.nanosPerRecord(),
                row.processorNanosPerRecord(),
                small ? "<= 100" : "",
                small ? met(row.nanosPerRecord() <= SMALL_RECORD_NANOS) : "",
                row.megabytesPerSecond(),
                row.checksumMegabytesPerSecond(),
                row.ratio() * PERCENT,
                small ? "" : ">= 50 %",
                small ? "" : met(row.ratio() >= LARGE_RECORD_RATIO));
        out.flush();
    }

    private static String met(boolean holds) {
        return holds ? "yes" : "NO";
    }

    /** Writes this report's settings and results to a JSON file. */
    void writeJson(Path file) throws IOException {
        new ObjectMapper().writerWithDefaultPrettyPrinter().writeValue(file.toFile(), this);
    }
}
