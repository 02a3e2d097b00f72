package dev.coracle.benchmarks;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.HdrHistogram.Histogram;

/**
 * Measures the raw disk. One thread makes small sequential writes to a preallocated file, each followed by an
 * fdatasync. This is the minimum work that a log must do for one proposal.
 */
public final class DiskSyncBenchmark {
    private static final int WRITE_BYTES = 512;
    private static final int MOST_SYNCS = 2_000;
    private static final long MOST_NANOS = 1_000_000_000;

    private DiskSyncBenchmark() {}

    /**
     * The result of a disk measurement.
     *
     * @param latencies the latency of each write with its fdatasync
     * @param nanos the total duration
     */
    public record Syncs(Histogram latencies, long nanos) {
        /** Returns the number of writes per second. Each write includes its fdatasync. */
        public double perSecond() {
            return latencies.getTotalCount() * 1e9 / nanos;
        }
    }

    /** Measures the disk of a directory for at most one second, and deletes the temporary file afterward. */
    public static Syncs measure(Path directory) throws IOException {
        Path path = Files.createTempFile(directory, "probe", null);
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.allocate(MOST_SYNCS * WRITE_BYTES));
            file.force(true);
            ByteBuffer bytes = ByteBuffer.allocateDirect(WRITE_BYTES);
            Histogram latencies = new Histogram(3);
            long begin = System.nanoTime();
            long end = begin;
            while (latencies.getTotalCount() < MOST_SYNCS && end - begin < MOST_NANOS) {
                long before = end;
                file.write(bytes.clear(), latencies.getTotalCount() * WRITE_BYTES);
                file.force(false);
                end = System.nanoTime();
                latencies.recordValue(end - before);
            }
            return new Syncs(latencies, end - begin);
        } finally {
            Files.delete(path);
        }
    }
}
