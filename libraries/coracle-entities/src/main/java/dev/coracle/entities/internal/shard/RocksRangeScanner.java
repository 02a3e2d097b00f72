package dev.coracle.entities.internal.shard;

import dev.coracle.entities.internal.format.RowKeys;
import java.io.File;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiPredicate;
import org.rocksdb.FlushOptions;
import org.rocksdb.PerfContext;
import org.rocksdb.PerfLevel;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * Scans key ranges in a shard's RocksDB, and detects subranges that have no rows but many tombstones. Not thread-safe.
 *
 * <p>Tombstones slow scans down, because an iterator has to step over each one until a compaction removes it. An
 * iterator can, however, jump over a range that was deleted in a newer write buffer. Flushing the write buffer and then
 * writing a range deletion for the empty subrange therefore makes the next scan fast, without changing any row.
 *
 * <p>RocksDB's {@code memtable_op_scan_flush_trigger} is no substitute, because it ignores backward scans and helps
 * only after a compaction.
 */
final class RocksRangeScanner {
    /** The minimum number of consecutive tombstones for which a range deletion is written to speed up later scans. */
    private static final int MIN_PER_RANGE = 16;

    /** A scan that skips this many tombstones is slow. */
    private static final int SLOW_SCAN = 500;

    /**
     * The total number of tombstones that slow scans must have skipped before the write buffer is flushed to speed them
     * up.
     */
    private static final int MIN_PER_FLUSH = 10_000;

    /**
     * This class starts no flush while RocksDB has at least this many level-0 files. RocksDB slows down writes at twice
     * this number.
     */
    private static final int MAX_LEVEL_0_FILES = 10;

    /**
     * The free disk space that a flush requires, which is more than a full write buffer. A failed flush would make the
     * database read-only.
     */
    private static final long MIN_FREE_BYTES = 64 << 20;

    /** The keys with {@code from <= key < end}. */
    record Range(byte[] from, byte[] end) {}

    /** The caller must report each new row to this cache. */
    final EmptyRangeCache knownEmpty = new EmptyRangeCache();

    /** Receives each key and value that fits, because native code is slow to allocate an array. */
    private final byte[] buffer = new byte[256];

    private long skippedSinceFlush;

    /**
     * Passes the rows in a key range to {@code visitor}. Returns the subranges in which the scan found no rows but many
     * tombstones. The caller must write a range deletion for each of them before it writes anything else.
     */
    List<Range> scan(RocksDB db, byte[] from, byte[] end, boolean descending, BiPredicate<byte[], byte[]> visitor)
            throws RocksDBException {
        byte[] lowKey = descending ? from : knownEmpty.skipForward(from);
        byte[] highKey = descending ? knownEmpty.skipBackward(end) : end;
        if (Arrays.compareUnsigned(lowKey, highKey) >= 0) {
            return List.of();
        }
        // Enable RocksDB's performance counters on each call, because the setting is per thread.
        db.setPerfLevel(PerfLevel.ENABLE_COUNT);
        List<Range> empty = new ArrayList<>();
        long skipped = 0;
        try (PerfContext counters = db.getPerfContext();
                Slice low = new Slice(lowKey);
                Slice high = new Slice(highKey);
                ReadOptions bounds = new ReadOptions().setIterateLowerBound(low).setIterateUpperBound(high);
                RocksIterator rows = db.newIterator(bounds)) {
            byte[] key = null;
            long counted = counters.getInternalDeleteSkippedCount();
            do {
                byte[] previous = key;
                key = step(rows, previous == null, descending) ? keyOf(rows) : null;
                long tombstones = counters.getInternalDeleteSkippedCount() - counted;
                counted += tombstones;
                if (tombstones >= MIN_PER_RANGE) {
                    byte[] below = descending ? key : previous;
                    byte[] above = descending ? previous : key;
                    Range range =
                            new Range(below == null ? lowKey : RowKeys.after(below), above == null ? highKey : above);
                    empty.add(range);
                    if (previous == null) {
                        knownEmpty.add(range.from, range.end, descending);
                    }
                    skipped += tombstones;
                }
            } while (key != null && visitor.test(key, valueOf(rows)));
        }
        if (skipped < SLOW_SCAN) {
            return List.of();
        }
        skippedSinceFlush += skipped;
        if (skippedSinceFlush < MIN_PER_FLUSH || !tryFlush(db)) {
            return List.of();
        }
        skippedSinceFlush = 0;
        return empty;
    }

    private byte[] keyOf(RocksIterator row) {
        int length = row.key(buffer);
        return length <= buffer.length ? Arrays.copyOf(buffer, length) : row.key();
    }

    private byte[] valueOf(RocksIterator row) {
        int length = row.value(buffer);
        return length <= buffer.length ? Arrays.copyOf(buffer, length) : row.value();
    }

    /**
     * Moves the iterator to its first or next row, and returns false if there is none. Throws if the read failed,
     * because a range that could not be read would otherwise look empty.
     */
    private static boolean step(RocksIterator rows, boolean first, boolean descending) throws RocksDBException {
        if (first && descending) {
            rows.seekToLast();
        } else if (first) {
            rows.seekToFirst();
        } else if (descending) {
            rows.prev();
        } else {
            rows.next();
        }
        if (rows.isValid()) {
            return true;
        }
        rows.status();
        return false;
    }

    /** Switches to a new write buffer and flushes the old one in the background, unless that could stall writes or fail. */
    private static boolean tryFlush(RocksDB db) throws RocksDBException {
        if (db.getLongProperty("rocksdb.num-immutable-mem-table") > 0
                || Integer.parseInt(db.getProperty("rocksdb.num-files-at-level0")) >= MAX_LEVEL_0_FILES
                || new File(db.getName()).getUsableSpace() < MIN_FREE_BYTES) {
            return false;
        }
        // Allow the flush to stall writes. Otherwise flush() would block until pending compactions have finished.
        try (FlushOptions immediately =
                new FlushOptions().setAllowWriteStall(true).setWaitForFlush(false)) {
            db.flush(immediately);
            return true;
        } catch (RocksDBException readOnly) {
            // Ignore the failed flush, because the rows were read correctly. If the disk has a problem, the next write
            // handles it.
            return false;
        }
    }
}
