package dev.coracle.rocksdb;

import dev.coracle.node.Directories;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/** The open database of a state machine, with its native objects. The machine makes its calls one at a time. */
final class StateDatabase implements SharedMemory.Buffer {
    private static final long MIB = 1 << 20;

    /** How much is written between two looks at the shared memory. */
    private static final long BALANCE_BYTES = 256 << 10;

    /** About what a write takes in the buffer besides its keys and values. */
    private static final long OVERHEAD_BYTES = 64;

    final Path directory;
    final StateOptions options;
    final RocksDB db;
    private final SharedMemory memory;
    private final WriteOptions unlogged = new WriteOptions().setDisableWAL(true);
    private final ReadOptions scanning = new ReadOptions();
    private final ReadOptions uncached = new ReadOptions().setFillCache(false);

    /** Held during a write. A flush would wait for one that is stalled, and so hold up another machine. */
    private final Lock writing = new ReentrantLock();

    /** Begins full, so that many machines that write little are noticed too. */
    private long unbalancedBytes = BALANCE_BYTES;

    /** A write, with the options that it has to use. */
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
    @SuppressWarnings("ReferenceEquality") // A machine may bring a manager of its own.
    static StateDatabase open(Path directory, Consumer<Options> configure) throws IOException, RocksDBException {
        SharedMemory memory = SharedMemory.acquire();
        StateOptions options = StateOptions.defaults(memory);
        StateDatabase opened = null;
        try (Stream<Path> files = Files.list(directory)) {
            configure.accept(
                    options.setCreateIfMissing(files.allMatch(file -> file.endsWith(Directories.LOST_AND_FOUND))));
            options.makeSafe();
            opened = new StateDatabase(directory, options, RocksDB.open(options, directory.toString()), memory);
            if (options.writeBufferManager() == memory.buffers) {
                memory.add(opened);
            }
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

    /** An iterator that does not displace what is cached. */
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
            memory.balance();
        }
    }

    /** False once a write has failed halfway, or a flush or compaction has failed. */
    boolean takesWrites() {
        try (WriteBatch nothing = new WriteBatch()) {
            db.write(unlogged, nothing);
            return true;
        } catch (RocksDBException readOnly) {
            return false;
        }
    }

    @Override
    public long sizeBytes() {
        try {
            if (db.getLongProperty("rocksdb.num-entries-active-mem-table") == 0) {
                return 0;
            }
            // The property leaves out the unused rest of the last block.
            return db.getLongProperty("rocksdb.cur-size-active-mem-table") + SharedMemory.BLOCK_BYTES;
        } catch (RocksDBException e) {
            throw new IllegalStateException("RocksDB does not tell the size of its write buffer", e);
        }
    }

    @Override
    public boolean maybeFlush() {
        if (!writing.tryLock()) {
            return false;
        }
        try {
            flush(false);
            return true;
        } catch (IOException | RocksDBException e) {
            // This concerns the database's own machine, which learns of it at its next write or checkpoint.
            return false;
        } finally {
            writing.unlock();
        }
    }

    private void flush(boolean wait) throws IOException, RocksDBException {
        // A failed flush would make the database read-only.
        long needed = 2 * db.getLongProperty("rocksdb.cur-size-all-mem-tables") + 4 * MIB;
        long usable = directory.toFile().getUsableSpace();
        if (usable < needed) {
            throw new IOException("the disk of " + directory + " is full: " + usable
                    + " bytes are free, and a checkpoint needs " + needed + ". Nothing is lost; free space");
        }
        // Unless it may stall writes, a flush waits for compactions first.
        try (FlushOptions atOnce = new FlushOptions().setAllowWriteStall(true).setWaitForFlush(wait)) {
            db.flush(atOnce);
        }
    }

    static boolean neverChanges(String file) {
        return file.endsWith(".sst") || file.endsWith(".blob");
    }

    // RocksDB's own Checkpoint would sync on the applier, and fails where the system refuses a link with EPERM.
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
            String name = file.substring(1); // Each begins with a slash.
            Path from = directory.resolve(name);
            Path to = target.resolve(name);
            if (neverChanges(name)) {
                linkOrCopy(from, to);
            } else if (name.startsWith("MANIFEST-")) {
                // Compactions go on: they append to the manifest, and may point CURRENT to a new one.
                try (FileChannel copy = FileChannel.open(Files.copy(from, to), StandardOpenOption.WRITE)) {
                    copy.truncate(live.manifestFileSize);
                }
                Files.writeString(target.resolve("CURRENT"), name + "\n");
            }
        }
    }

    private static void linkOrCopy(Path from, Path to) throws IOException {
        if (Files.readAttributes(from, BasicFileAttributes.class).fileKey() == null) {
            // As on Windows, where a link to an open file may keep an old checkpoint from being deleted.
            Files.copy(from, to);
            return;
        }
        try {
            Files.createLink(to, from);
        } catch (IOException | UnsupportedOperationException noLinks) {
            Files.copy(from, to);
        }
    }

    /** Any thread may call this. */
    void requireOneFamily() throws IOException, RocksDBException {
        int families = RocksDB.listColumnFamilies(options, directory.toString()).size();
        if (families > 1) {
            throw new IOException("the database in " + directory + " has " + families + " column families, but a"
                    + " RocksDbStateMachine supports only the default one. Use prefixes of keys instead");
        }
    }

    void close() {
        memory.remove(this);
        db.close();
        unlogged.close();
        scanning.close();
        uncached.close();
        options.close();
        memory.release();
    }
}
