package dev.coracle.benchmarks;

import dev.coracle.node.FileDisk;
import dev.coracle.node.StorageException;
import dev.coracle.node.StorageObserver;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import dev.coracle.wal.WalLogStore;
import dev.coracle.wal.internal.tools.WalVerdict;
import dev.coracle.wal.internal.tools.WalVerify;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.DoubleStream;
import java.util.zip.CRC32C;

/**
 * Compares replaying a log from the page cache with just reading its files in large chunks and computing a CRC-32C. The
 * two alternate. The replay uses {@link WalVerify}, which applies the same rules as opening the log but writes nothing.
 */
final class WalReplayBenchmark {
    /**
     * The number of full segments in the log that the benchmark replays. One partly filled segment follows them, so
     * that the replay also covers the unused space at the end of a log.
     */
    private static final int FULL_SEGMENTS = 3;

    private static final double LAST_SEGMENT_PART = 0.9;
    private static final int BATCH_BYTES = 256 << 10;
    private static final int PIECE_BYTES = 1 << 20;
    private static final int LEAST_PASSES = 3;
    private static final double MEGABYTE = 1e6;

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /** Tracks the number of full segments, and the size of the last one. */
    private static final class Segments implements StorageObserver {
        private int full;
        private long lastBytes;

        @Override
        public void onSync(long nanos, long written, long records) {
            lastBytes += written;
        }

        @Override
        public void onSegmentCut(long nanos, int segments) {
            full++;
            lastBytes = 0;
        }
    }

    /**
     * The result of a replay benchmark, as medians of all passes.
     *
     * @param entryBytes the size of an entry's data
     * @param records the number of records
     * @param logBytes the total size of the files
     * @param nanosPerRecord the elapsed replay time per record
     * @param processorNanosPerRecord the CPU time of the replay per record
     * @param megabytesPerSecond the replay's throughput
     * @param checksumMegabytesPerSecond the throughput of only reading and checksumming
     * @param ratio the median of the per-pass ratios of the two throughputs
     */
    record Result(
            int entryBytes,
            long records,
            long logBytes,
            double nanosPerRecord,
            double processorNanosPerRecord,
            double megabytesPerSecond,
            double checksumMegabytesPerSecond,
            double ratio) {}

    private final Path directory;
    private final int entryBytes;
    private final ByteBuffer piece = ByteBuffer.allocateDirect(PIECE_BYTES);
    private final long records;
    private final List<Path> files;
    private long logBytes;

    /** Writes the log to replay into an empty directory, with the given entry size and segment size. */
    WalReplayBenchmark(Path directory, int entryBytes, int segmentBytes) throws IOException, StorageException {
        this.directory = directory;
        this.entryBytes = entryBytes;
        this.records = write(segmentBytes);
        Path log = directory.resolve("wal");
        files = new FileDisk().list(log).stream().map(log::resolve).toList();
        for (Path file : files) {
            logBytes += Files.size(file);
        }
    }

    private long write(int segmentBytes) throws IOException, StorageException {
        byte[] data = new byte[entryBytes];
        new Random(entryBytes).nextBytes(data);
        Segments segments = new Segments();
        long index = 0;
        try (WalLogStore log = WalAppendBenchmark.openLog(new FileDisk(), directory, segmentBytes, segments)) {
            int perBatch = Math.max(1, BATCH_BYTES / entryBytes);
            while (segments.full < FULL_SEGMENTS || segments.lastBytes < LAST_SEGMENT_PART * segmentBytes) {
                List<Entry> batch = new ArrayList<>(perBatch);
                for (int i = 0; i < perBatch; i++) {
                    batch.add(new Entry(1, ++index, EntryType.NORMAL, data));
                }
                log.append(0, HardState.EMPTY, batch);
                log.sync();
            }
        }
        return index;
    }

    /**
     * Runs the benchmark.
     *
     * @param warmUpNanos the warm-up time
     * @param nanos the measurement time, for the replay and the checksum pass together
     * @param stop checked after each pass; true aborts the benchmark
     */
    Result measure(long warmUpNanos, long nanos, BooleanSupplier stop) throws IOException {
        passes(warmUpNanos, stop);
        List<long[]> passes = passes(nanos, stop);
        double replay = median(passes.stream().mapToDouble(pass -> pass[0]));
        double checksum = median(passes.stream().mapToDouble(pass -> pass[1]));
        double ratio = median(passes.stream().mapToDouble(pass -> (double) pass[1] / pass[0]));
        return new Result(
                entryBytes,
                records,
                logBytes,
                replay / records,
                median(passes.stream().mapToDouble(pass -> pass[2])) / records,
                logBytes / MEGABYTE / (replay / 1e9),
                logBytes / MEGABYTE / (checksum / 1e9),
                ratio);
    }

    private static double median(DoubleStream values) {
        return WalAppendBenchmark.median(values.toArray());
    }

    /**
     * Runs benchmark passes for at least {@code nanos} nanoseconds. Returns one array per pass, with three durations in
     * nanoseconds: the replay's elapsed time, the elapsed time of only reading and checksumming, and the replay's CPU
     * time.
     */
    private List<long[]> passes(long nanos, BooleanSupplier stop) throws IOException {
        List<long[]> passes = new ArrayList<>();
        long end = System.nanoTime() + nanos;
        while (passes.size() < LEAST_PASSES || System.nanoTime() < end) {
            if (stop.getAsBoolean()) {
                throw new IOException("the measurement was interrupted");
            }
            long processorBegin = THREADS.getCurrentThreadCpuTime();
            long begin = System.nanoTime();
            replay();
            long between = System.nanoTime();
            long processor = THREADS.getCurrentThreadCpuTime() - processorBegin;
            checksum();
            passes.add(new long[] {between - begin, System.nanoTime() - between, processor});
        }
        return passes;
    }

    private void replay() throws IOException {
        WalVerify.Report report = WalVerify.verify(new FileDisk(), directory, null);
        if (report.verdict() != WalVerdict.SOUND) {
            throw new IOException("the log that was just written is not intact: " + report.lines());
        }
    }

    private long checksum() throws IOException {
        CRC32C crc = new CRC32C();
        for (Path path : files) {
            try (FileChannel file = FileChannel.open(path)) {
                while (file.read(piece.clear()) > 0) {
                    crc.update(piece.flip());
                }
            }
        }
        return crc.getValue();
    }
}
