package dev.coracle.benchmarks;

import dev.coracle.node.Disk;
import dev.coracle.node.FileDisk;
import dev.coracle.node.StorageException;
import dev.coracle.node.StorageObserver;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import dev.coracle.wal.FileSnapshotStore;
import dev.coracle.wal.WalLogStore;
import dev.coracle.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.ToDoubleFunction;

/**
 * Compares appends to the write-ahead log, with one fdatasync per batch, against a bare loop. The bare loop writes the
 * same number of pre-encoded bytes to a preallocated file and syncs it. The two alternate in short rounds, so that disk
 * fluctuations affect both. The result is the median of the per-round ratios.
 *
 * <p>Only the calls to the log are timed, not the creation of entries. Log segments and the bare loop's file are
 * preallocated between rounds, as the log's background thread would do.
 *
 * <p>A third log without a disk gets the same batches, to show how much of the difference is the log's own overhead.
 */
final class WalAppendBenchmark implements AutoCloseable {
    /** The size of an entry's data. */
    static final int ENTRY_BYTES = 128;

    /**
     * The approximate size of a log segment's header. The benchmark compares the log with plain file writes. Those
     * writes start at this offset, so that both cross page boundaries at the same points.
     */
    private static final int HEAD_BYTES = 104;

    private static final long ROUND_NANOS = 100_000_000;
    private static final int OWN_ROUNDS = 9;
    private static final int BATCHES_FOR_ALLOCATION = 500;
    private static final int ZEROS = 1 << 20;

    /** A storage observer that counts the bytes that the log has synced. */
    private static final class Written implements StorageObserver {
        private long bytes;

        @Override
        public void onSync(long nanos, long written, long records) {
            bytes += written;
        }
    }

    /**
     * The result of comparing log appends with a baseline of plain file writes. Rates are the medians of all rounds.
     *
     * @param entries the number of entries per batch
     * @param bytes the bytes that the log wrote per batch
     * @param batchesPerSecond the log's rate
     * @param barePerSecond the baseline's rate
     * @param ratio the median of the per-round ratios of the log's rate to the baseline's
     * @param ownNanos the log's time per batch without disk I/O
     * @param allocatedBytes the bytes that the log's thread allocated per batch
     */
    record Result(
            int entries,
            int bytes,
            double batchesPerSecond,
            double barePerSecond,
            double ratio,
            double ownNanos,
            double allocatedBytes) {}

    /** The batches per second of the log and of the baseline (plain file writes) in one round. */
    private record Turn(double log, double bare) {}

    /** A log under test, with the generator of its batches. */
    private final class Log {
        private final WalLogStore store;
        private final Entry[] batch = new Entry[entries];
        private long lastIndex;

        Log(WalLogStore store) {
            this.store = store;
        }

        /** Appends a batch. Returns how long that took, in nanoseconds. */
        long append() throws StorageException {
            List<Entry> list = nextBatch();
            long begin = System.nanoTime();
            append(list);
            return System.nanoTime() - begin;
        }

        List<Entry> nextBatch() {
            for (int i = 0; i < entries; i++) {
                batch[i] = new Entry(1, ++lastIndex, EntryType.NORMAL, data);
            }
            return Arrays.asList(batch);
        }

        void append(List<Entry> list) throws StorageException {
            store.append(0, HardState.EMPTY, list);
            store.sync();
        }

        void prepareSegments() {
            while (store.housekeeping().doWork(System.nanoTime()) > 0) {
                // Repeat until doWork reports that no work is left.
            }
        }
    }

    private final int entries;
    private final byte[] data = new byte[ENTRY_BYTES];
    private final Written written = new Written();
    private final Log log;
    private final Log withoutDisk;
    private final ByteBuffer zeros = ByteBuffer.allocateDirect(ZEROS);
    private final Path barePath;
    private FileChannel bare;
    private final long bareBytes;
    private ByteBuffer encoded = ByteBuffer.allocateDirect(0);
    private long position;

    /**
     * Sets up the benchmark in an empty directory, with {@code entries} entries per batch and files of
     * {@code segmentBytes} bytes.
     */
    WalAppendBenchmark(Path directory, int entries, int segmentBytes) throws IOException, StorageException {
        this.entries = entries;
        this.bareBytes = segmentBytes;
        new Random(entries).nextBytes(data);
        log = new Log(openLog(new FileDisk(), directory, segmentBytes, written));
        WriteDiscardingDisk blind = new WriteDiscardingDisk();
        withoutDisk = new Log(openLog(blind, directory.resolve("blind"), segmentBytes, StorageObserver.NONE));
        blind.shut();
        barePath = directory.resolve("bare");
        bare = openBare();
    }

    private FileChannel openBare() throws IOException {
        return FileChannel.open(
                barePath, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE);
    }

    /**
     * Preallocates a new file for the baseline's plain writes. The log also writes each segment to a new file, so this
     * keeps the comparison fair.
     */
    private void prepareBare() throws IOException {
        bare.close();
        bare = openBare();
        for (long at = 0; at < bareBytes; at += zeros.capacity()) {
            bare.write(zeros.clear(), at);
        }
        bare.force(true);
        position = HEAD_BYTES;
    }

    /** Opens an empty log with a node's default options, except for the segment size. */
    static WalLogStore openLog(Disk disk, Path directory, int segmentBytes, StorageObserver observer)
            throws IOException, StorageException {
        Files.createDirectories(directory);
        WalLogStore log = WalLogStore.open(
                disk,
                directory.resolve("wal"),
                FileSnapshotStore.open(disk, directory.resolve("snap"), 0),
                WalOptions.DEFAULTS.withSegmentBytes(segmentBytes).withObserver(observer, System::nanoTime));
        log.append(0, new HardState(1, 1, 0), List.of());
        log.sync();
        return log;
    }

    /**
     * Runs the benchmark.
     *
     * @param warmUpNanos the warm-up time
     * @param nanos the total time for measuring both the log and the baseline of plain file writes
     * @param stop checked after each round; true aborts the benchmark
     */
    Result measure(long warmUpNanos, long nanos, BooleanSupplier stop) throws IOException, StorageException {
        turns(warmUpNanos, stop);
        List<Turn> turns = turns(nanos, stop);
        return new Result(
                entries,
                encoded.capacity(),
                median(turns, Turn::log),
                median(turns, Turn::bare),
                median(turns, turn -> turn.log / turn.bare),
                ownNanos(),
                allocation());
    }

    private static double median(List<Turn> turns, ToDoubleFunction<Turn> value) {
        return median(turns.stream().mapToDouble(value).toArray());
    }

    static double median(double[] values) {
        Arrays.sort(values);
        int middle = values.length / 2;
        return values.length % 2 == 1 ? values[middle] : (values[middle - 1] + values[middle]) / 2;
    }

    /** Runs as many rounds as fit into {@code nanos}, but at least one. */
    private List<Turn> turns(long nanos, BooleanSupplier stop) throws IOException, StorageException {
        int count = (int) Math.max(1, nanos / (2 * ROUND_NANOS));
        List<Turn> turns = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            if (stop.getAsBoolean()) {
                throw new IOException("the measurement was interrupted");
            }
            log.prepareSegments();
            prepareBare();
            // Alternate the order, because whichever runs second may be affected by the first.
            boolean logFirst = i % 2 == 0 || encoded.capacity() == 0;
            double logRate = logFirst ? logRound() : 0;
            double bareRate = bareRound();
            if (!logFirst) {
                logRate = logRound();
            }
            turns.add(new Turn(logRate, bareRate));
        }
        return turns;
    }

    private double logRound() throws StorageException {
        long writtenBefore = written.bytes;
        long batches = 0;
        long busy = 0;
        while (busy < ROUND_NANOS) {
            busy += log.append();
            batches++;
        }
        if (encoded.capacity() == 0) {
            byte[] bytes = new byte[(int) ((written.bytes - writtenBefore) / batches)];
            new Random(entries).nextBytes(bytes);
            encoded = ByteBuffer.allocateDirect(bytes.length).put(bytes);
        }
        return batches * 1e9 / busy;
    }

    private double bareRound() throws IOException {
        long batches = 0;
        long busy = 0;
        while (busy < ROUND_NANOS) {
            busy += writeBare();
            batches++;
        }
        return batches * 1e9 / busy;
    }

    /**
     * Writes as many bytes as one batch of log entries occupies directly to a plain file, and syncs the file. Returns
     * the elapsed time in nanoseconds.
     */
    private long writeBare() throws IOException {
        if (position + encoded.capacity() > bareBytes) {
            position = HEAD_BYTES;
        }
        long begin = System.nanoTime();
        bare.write(encoded.clear(), position);
        bare.force(false);
        long nanos = System.nanoTime() - begin;
        position += encoded.capacity();
        return nanos;
    }

    /**
     * Returns the nanoseconds needed to append one batch to a log that does no disk I/O. The result is the median of a
     * few rounds.
     */
    private double ownNanos() throws StorageException {
        double[] nanos = new double[OWN_ROUNDS];
        for (int i = 0; i < OWN_ROUNDS; i++) {
            withoutDisk.prepareSegments();
            long batches = 0;
            long busy = 0;
            while (busy < ROUND_NANOS) {
                busy += withoutDisk.append();
                batches++;
            }
            nanos[i] = (double) busy / batches;
        }
        return median(nanos);
    }

    /**
     * Returns the heap bytes that the log allocates to append one batch. The result is the median of many appends, so
     * that it excludes the rare appends that enlarge the log's index.
     */
    private double allocation() throws StorageException {
        log.prepareSegments();
        double[] bytes = new double[BATCHES_FOR_ALLOCATION];
        for (int i = 0; i < BATCHES_FOR_ALLOCATION; i++) {
            List<Entry> list = log.nextBatch();
            long before = AllocationMeter.threadBytes();
            log.append(list);
            bytes[i] = AllocationMeter.threadBytes() - before;
        }
        return median(bytes);
    }

    @Override
    public void close() throws IOException, StorageException {
        bare.close();
        log.store.close();
        withoutDisk.store.close();
    }
}
