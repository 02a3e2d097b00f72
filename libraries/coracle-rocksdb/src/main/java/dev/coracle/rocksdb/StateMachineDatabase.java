package dev.coracle.rocksdb;

import dev.coracle.node.storage.Directories;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Env;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.Priority;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WALRecoveryMode;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * The open RocksDB database of a state machine, together with its native objects. Unless a method is documented as
 * thread-safe, the state machine must not call it concurrently with another.
 */
final class StateMachineDatabase {
    private static final long MIB = 1 << 20;

    /**
     * The number of bytes that a database may write before it checks again whether the write buffers of all databases
     * exceed their shared memory budget.
     */
    private static final long BALANCE_BYTES = 256 << 10;

    /** The approximate buffer space that a write takes besides its keys and values. */
    private static final long OVERHEAD_BYTES = 64;

    /**
     * The minimum number of threads in each of RocksDB's two process-wide pools, one for flushes and one for
     * compactions.
     */
    static volatile int backgroundThreads = 1;

    final Path directory;
    final StateMachineDatabaseOptions options;
    final RocksDB db;
    final ColumnFamilies families;
    final OpenViews views;
    private final SharedRocksDbMemory memory;
    private final WriteOptions unlogged;
    private final ReadOptions scanning;
    private final ReadOptions uncached;

    /**
     * The lock that is held during each write. Another state machine's thread may try to flush this database to free
     * shared memory. That thread skips the flush if the lock is taken, so that a stalled write here cannot block it.
     */
    private final Lock writing = new ReentrantLock();

    /**
     * The number of bytes written since this database last checked the memory budget that all databases share. The
     * field starts at the threshold, so that the very first write triggers a check. Otherwise many databases that each
     * write very little could exceed the budget without any of them checking it.
     */
    private long unbalancedBytes = BALANCE_BYTES;

    /** A write operation on the database. It must use the {@code WriteOptions} that it is given. */
    interface Change {
        void applyTo(RocksDB db, WriteOptions options) throws RocksDBException;
    }

    private interface Statistic {
        long of(ColumnFamilyHandle family) throws RocksDBException;
    }

    private StateMachineDatabase(
            Path directory,
            StateMachineDatabaseOptions options,
            List<String> declared,
            SharedRocksDbMemory memory,
            boolean imported)
            throws IOException, RocksDBException {
        this.directory = directory;
        this.options = options;
        this.memory = memory;
        families = new ColumnFamilies(directory, options, declared);
        db = families.openDatabase(imported);
        views = new OpenViews(directory);
        unlogged = new WriteOptions().setDisableWAL(true);
        scanning = options.newReadOptions();
        uncached = new ReadOptions().setFillCache(false);
    }

    /** Opens a database, or creates it in an empty directory. */
    static StateMachineDatabase open(
            Path directory, List<String> families, Consumer<Options> configure, boolean imported)
            throws IOException, RocksDBException {
        Env.getDefault()
                .incBackgroundThreadsIfNeeded(backgroundThreads, Priority.HIGH)
                .incBackgroundThreadsIfNeeded(backgroundThreads, Priority.LOW);
        SharedRocksDbMemory memory = SharedRocksDbMemory.acquire();
        StateMachineDatabaseOptions options = StateMachineDatabaseOptions.defaults(memory, families.size() + 1);
        StateMachineDatabase opened = null;
        try (Stream<Path> files = Files.list(directory)) {
            configure.accept(
                    options.setCreateIfMissing(files.allMatch(file -> file.endsWith(Directories.LOST_AND_FOUND))));
            options.makeSafe();
            if (imported && RocksDbImportCheck.hasSeveralLogs(directory)) {
                // RocksDB would tolerate a torn end of every log, and replay the next one on top of the gap.
                options.setWalRecoveryMode(WALRecoveryMode.AbsoluteConsistency);
            }
            opened = new StateMachineDatabase(directory, options, families, memory, imported);
            SharedRocksDbMemory.add(opened);
            return opened;
        } finally {
            if (opened == null) {
                options.close();
                memory.release();
            }
        }
    }

    RocksIterator newScan(ColumnFamilyHandle family) {
        return db.newIterator(family, scanning);
    }

    /**
     * Returns an iterator for scanning a whole family. Its reads are not added to the block cache, so that the scan
     * does not evict other blocks.
     */
    RocksIterator newFullScan(ColumnFamilyHandle family) {
        return db.newIterator(family, uncached);
    }

    void write(Change change, long bytes) throws RocksDBException {
        writing.lock();
        try {
            change.applyTo(db, unlogged);
        } finally {
            writing.unlock();
        }
        unbalancedBytes += bytes + OVERHEAD_BYTES;
        if (unbalancedBytes >= BALANCE_BYTES) {
            unbalancedBytes = 0;
            SharedRocksDbMemory.balance();
        }
    }

    /**
     * Returns whether the database still accepts writes. False once a write has failed halfway, or a flush or
     * compaction has failed.
     */
    boolean takesWrites() {
        try (WriteBatch nothing = new WriteBatch()) {
            db.write(unlogged, nothing);
            return true;
        } catch (RocksDBException readOnly) {
            return false;
        }
    }

    /**
     * Returns the size of this database's active write buffers, as counted against the shared memory budget. Returns 0
     * if the application has configured its own write buffer manager. This method is thread-safe.
     */
    @SuppressWarnings("ReferenceEquality") // Compares write buffer managers by identity on purpose.
    long sharedBufferBytes() {
        if (options.writeBufferManager() != memory.buffers) {
            return 0;
        }
        // RocksDB allocates a write buffer in blocks, and its size property omits the unused part of the last block.
        // Add one block to cover that part.
        return sum(family -> db.getLongProperty(family, "rocksdb.num-entries-active-mem-table") == 0
                ? 0
                : db.getLongProperty(family, "rocksdb.cur-size-active-mem-table") + options.arenaBlockSize());
    }

    /** Returns the sum of a numeric property over all families. Thread-safe. */
    long property(String name) {
        return sum(family -> db.getLongProperty(family, name));
    }

    /** Returns how often RocksDB has slowed or stopped writes since the database was opened. Thread-safe. */
    long stalls() {
        return sum(family -> {
            Map<String, String> counts = db.getMapProperty(family, "rocksdb.cf-write-stall-stats");
            return Long.parseLong(counts.get("total-delays")) + Long.parseLong(counts.get("total-stops"));
        });
    }

    private long sum(Statistic statistic) {
        try {
            long sum = 0;
            for (ColumnFamilyHandle family : families.handles.values()) {
                sum += statistic.of(family);
            }
            return sum;
        } catch (RocksDBException e) {
            throw new IllegalStateException("RocksDB lacks a property", e);
        }
    }

    /**
     * Tries to start a flush without blocking, and returns whether it started. Returns false if a write is in progress,
     * if the disk has too little free space, or if RocksDB reports an error. Thread-safe.
     */
    boolean maybeFlush() {
        if (!writing.tryLock()) {
            return false;
        }
        try {
            flush(false);
            return true;
        } catch (IOException | RocksDBException e) {
            // Do not throw, because the caller may be another state machine. The state machine that owns this database
            // sees the error at its next write or checkpoint.
            return false;
        } finally {
            writing.unlock();
        }
    }

    /** Flushes all families. Writes skip the write-ahead log, so a checkpoint has only the flushed rows. */
    private void flush(boolean wait) throws IOException, RocksDBException {
        // Check the free space first, because a failed flush would make the database read-only.
        long needed = 2 * property("rocksdb.cur-size-all-mem-tables") + 4 * MIB;
        long usable = directory.toFile().getUsableSpace();
        if (usable < needed) {
            throw new IOException("the disk of " + directory + " is full: " + usable
                    + " bytes are free, and a checkpoint needs " + needed + ". Nothing is lost; free space");
        }
        // Flush now even if that stalls writes. Without this option, RocksDB would delay the flush until pending
        // compactions have finished.
        try (FlushOptions immediately =
                new FlushOptions().setAllowWriteStall(true).setWaitForFlush(wait)) {
            db.flush(immediately, List.copyOf(families.handles.values()));
        }
    }

    static boolean neverChanges(String file) {
        return file.endsWith(".sst") || file.endsWith(".blob");
    }

    // Creates the checkpoint by linking and copying the files directly. RocksDB's Checkpoint class is not used, because
    // it would sync files on the thread that applies commands, and because it fails if the file system refuses hard
    // links with EPERM.
    void checkpoint(Path target) throws IOException, RocksDBException {
        flush(true);
        db.disableFileDeletions();
        try {
            families.requireAllKnown();
            linkFiles(db.getLiveFiles(false), Files.createDirectories(target));
        } finally {
            db.enableFileDeletions();
        }
    }

    private void linkFiles(RocksDB.LiveFiles live, Path target) throws IOException {
        for (String file : live.files) {
            String name = file.substring(1); // Remove the leading slash that RocksDB puts before each file name.
            Path from = directory.resolve(name);
            Path to = target.resolve(name);
            if (neverChanges(name)) {
                linkOrCopy(from, to);
            } else if (name.startsWith("MANIFEST-")) {
                // Running compactions may append to the manifest or replace it. Therefore truncate the manifest's copy
                // to its size at the time of the checkpoint, and write a new CURRENT file that points to it.
                try (FileChannel copy = FileChannel.open(Files.copy(from, to), StandardOpenOption.WRITE)) {
                    copy.truncate(live.manifestFileSize);
                }
                Files.writeString(target.resolve("CURRENT"), name + "\n");
            }
        }
    }

    private static void linkOrCopy(Path from, Path to) throws IOException {
        if (Files.readAttributes(from, BasicFileAttributes.class).fileKey() == null) {
            // Copy the file instead of linking it on systems that have no file keys (inode numbers), such as Windows.
            // There, a hard link to an open file may prevent the checkpoint from being deleted.
            Files.copy(from, to);
            return;
        }
        try {
            Files.createLink(to, from);
        } catch (IOException | UnsupportedOperationException noLinks) {
            Files.copy(from, to);
        }
    }

    void close() {
        views.closeAll();
        SharedRocksDbMemory.remove(this);
        db.close();
        unlogged.close();
        scanning.close();
        uncached.close();
        options.close();
        memory.release();
    }
}
