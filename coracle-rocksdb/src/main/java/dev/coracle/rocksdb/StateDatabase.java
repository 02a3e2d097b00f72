package dev.coracle.rocksdb;

import dev.coracle.node.Directories;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.rocksdb.Env;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.Priority;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/** The open database of a state machine, with its native objects. The machine calls one method at a time. */
final class StateDatabase {
    private static final long MIB = 1 << 20;

    /** The bytes written between two checks of the shared memory. */
    private static final long BALANCE_BYTES = 256 << 10;

    /** The approximate buffer space that a write takes besides its keys and values. */
    private static final long OVERHEAD_BYTES = 64;

    /** The minimum size of each of the process's thread pools for flushes and compactions. */
    static volatile int backgroundThreads = 1;

    final Path directory;
    final StateOptions options;
    final RocksDB db;
    private final SharedMemory memory;
    private final WriteOptions unlogged = new WriteOptions().setDisableWAL(true);
    private final ReadOptions scanning = new ReadOptions();
    private final ReadOptions uncached = new ReadOptions().setFillCache(false);

    /**
     * Held during a write, so that no flush is requested meanwhile. A flush would wait for a stalled write, and block
     * the state machine that requested it.
     */
    private final Lock writing = new ReentrantLock();

    /**
     * The bytes written since the last check of the shared memory. It starts at the limit, so that many state machines
     * that each write little also trigger a check.
     */
    private long unbalancedBytes = BALANCE_BYTES;

    /** A write, which must use the given options. */
    interface Change {
        void applyTo(RocksDB db, WriteOptions options) throws RocksDBException;
    }

    private StateDatabase(Path directory, StateOptions options, RocksDB db, SharedMemory memory) {
        this.directory = directory;
        this.options = options;
        this.db = db;
        this.memory = memory;
        // Plain tables with a prefix extractor refuse any other seek.
        scanning.setPrefixSameAsStart(!options.hasBlockBasedTables());
    }

    /** Opens a database, or creates it in an empty directory. */
    static StateDatabase open(Path directory, Consumer<Options> configure) throws IOException, RocksDBException {
        Env.getDefault()
                .incBackgroundThreadsIfNeeded(backgroundThreads, Priority.HIGH)
                .incBackgroundThreadsIfNeeded(backgroundThreads, Priority.LOW);
        SharedMemory memory = SharedMemory.acquire();
        StateOptions options = StateOptions.defaults(memory);
        StateDatabase opened = null;
        try (Stream<Path> files = Files.list(directory)) {
            configure.accept(
                    options.setCreateIfMissing(files.allMatch(file -> file.endsWith(Directories.LOST_AND_FOUND))));
            options.makeSafe();
            opened = new StateDatabase(directory, options, RocksDB.open(options, directory.toString()), memory);
            SharedMemory.add(opened);
            return opened;
        } finally {
            if (opened == null) {
                options.close();
                memory.release();
            }
        }
    }

    RocksIterator newScan() {
        return db.newIterator(scanning);
    }

    /** Returns an iterator that does not evict cached blocks. */
    RocksIterator newFullScan() {
        return db.newIterator(uncached);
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
            SharedMemory.balance();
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
     * Returns the size of the active write buffer, or 0 if the state machine has its own buffer manager. Thread-safe.
     */
    @SuppressWarnings("ReferenceEquality") // Managers have no equality of their own.
    long sharedBufferBytes() {
        // The size property omits the unused rest of the last block.
        return options.writeBufferManager() != memory.buffers || property("rocksdb.num-entries-active-mem-table") == 0
                ? 0
                : property("rocksdb.cur-size-active-mem-table") + SharedMemory.BLOCK_BYTES;
    }

    long property(String name) {
        try {
            return db.getLongProperty(name);
        } catch (RocksDBException e) {
            throw new IllegalStateException("RocksDB lacks the property " + name, e);
        }
    }

    /** Returns how often RocksDB has slowed or stopped writes since the database was opened. Thread-safe. */
    long stalls() {
        try {
            Map<String, String> counts = db.getMapProperty("rocksdb.cf-write-stall-stats");
            return Long.parseLong(counts.get("total-delays")) + Long.parseLong(counts.get("total-stops"));
        } catch (RocksDBException e) {
            throw new IllegalStateException("RocksDB does not count write stalls", e);
        }
    }

    /** Starts a flush unless it would have to wait or would fail, and returns whether it started. Thread-safe. */
    boolean maybeFlush() {
        if (!writing.tryLock()) {
            return false;
        }
        try {
            flush(false);
            return true;
        } catch (IOException | RocksDBException e) {
            // The database's own machine sees the failure at its next write or checkpoint.
            return false;
        } finally {
            writing.unlock();
        }
    }

    private void flush(boolean wait) throws IOException, RocksDBException {
        // Check the free space first, because a failed flush would make the database read-only.
        long needed = 2 * db.getLongProperty("rocksdb.cur-size-all-mem-tables") + 4 * MIB;
        long usable = directory.toFile().getUsableSpace();
        if (usable < needed) {
            throw new IOException("the disk of " + directory + " is full: " + usable
                    + " bytes are free, and a checkpoint needs " + needed + ". Nothing is lost; free space");
        }
        // Allow write stalls, because the flush would otherwise wait for compactions first.
        try (FlushOptions immediately =
                new FlushOptions().setAllowWriteStall(true).setWaitForFlush(wait)) {
            db.flush(immediately);
        }
    }

    static boolean neverChanges(String file) {
        return file.endsWith(".sst") || file.endsWith(".blob");
    }

    // Does not use RocksDB's Checkpoint, which syncs on the applier thread, and fails if links are refused with EPERM.
    void checkpoint(Path target) throws IOException, RocksDBException {
        flush(true);
        db.disableFileDeletions();
        try {
            requireOneFamily();
            linkFiles(db.getLiveFiles(false), Files.createDirectories(target));
        } finally {
            db.enableFileDeletions();
        }
    }

    private void linkFiles(RocksDB.LiveFiles live, Path target) throws IOException {
        for (String file : live.files) {
            String name = file.substring(1); // Each name starts with a slash.
            Path from = directory.resolve(name);
            Path to = target.resolve(name);
            if (neverChanges(name)) {
                linkOrCopy(from, to);
            } else if (name.startsWith("MANIFEST-")) {
                // Truncate the copy and write CURRENT here, since running compactions may append to the manifest or
                // replace it.
                try (FileChannel copy = FileChannel.open(Files.copy(from, to), StandardOpenOption.WRITE)) {
                    copy.truncate(live.manifestFileSize);
                }
                Files.writeString(target.resolve("CURRENT"), name + "\n");
            }
        }
    }

    private static void linkOrCopy(Path from, Path to) throws IOException {
        if (Files.readAttributes(from, BasicFileAttributes.class).fileKey() == null) {
            // Copy on systems without file keys, such as Windows, where a link to an open file may block deleting a
            // checkpoint.
            Files.copy(from, to);
            return;
        }
        try {
            Files.createLink(to, from);
        } catch (IOException | UnsupportedOperationException noLinks) {
            Files.copy(from, to);
        }
    }

    /** Fails if the database has more than the default column family. Thread-safe. */
    void requireOneFamily() throws IOException, RocksDBException {
        int families = RocksDB.listColumnFamilies(options, directory.toString()).size();
        if (families > 1) {
            throw new IOException("the database in " + directory + " has " + families + " column families, but a"
                    + " RocksDbStateMachine supports only the default one. Use prefixes of keys instead");
        }
    }

    void close() {
        SharedMemory.remove(this);
        db.close();
        unlogged.close();
        scanning.close();
        uncached.close();
        options.close();
        memory.release();
    }
}
