package dev.coracle.rocksdb;

import dev.coracle.node.Disk;
import dev.coracle.node.FileDisk;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.Directories;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.Range;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.WALRecoveryMode;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * A thread-safe wrapper around the RocksDB database of a Raft log store and its native objects. The wrapper prevents
 * any use of the database after it has been closed, because that would crash the JVM.
 */
final class RaftLogDatabase implements AutoCloseable {
    static final int MAX_OPEN_FILES = 256;

    /** The file whose presence shows that a RocksDB database is complete. */
    private static final String CURRENT = "CURRENT";

    /** The suffix of RocksDB's write-ahead log files. */
    private static final String LOG = ".log";

    /** The subdirectory in which a new database is built. */
    private static final String BUILDING = "new.tmp";

    private static final byte[] FORMAT = "coracle log 1".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] NO_FORMAT = {};
    private static final long INFO_LOG_BYTES = 1 << 20;
    private static final int INFO_LOGS = 2;
    private static final long MANIFEST_BYTES = 4 << 20;

    static final String REJOIN =
            "or remove this node from its cluster and let it join again with an empty" + " directory";

    private final Path directory;
    private final LRUCache cache;
    private final Options options;
    final RocksDB db;
    private final WriteOptions synced = new WriteOptions().setSync(true);
    private final WriteOptions unsynced = new WriteOptions();

    /**
     * The lock that prevents closing the database while it is in use. Operations take the read lock, and {@code close}
     * takes the write lock.
     */
    private final ReadWriteLock use = new ReentrantReadWriteLock();

    private boolean closed;

    private RaftLogDatabase(Path directory, RocksDbOptions settings, boolean create) throws RocksDBException {
        this.directory = directory;
        this.cache = new LRUCache(settings.blockCacheBytes());
        this.options = options(settings, cache).setCreateIfMissing(create).setErrorIfExists(create);
        boolean done = false;
        try {
            this.db = RocksDB.open(options, directory.toString());
            done = true;
        } finally {
            if (!done) {
                closeRest();
            }
        }
    }

    private void closeRest() {
        synced.close();
        unsynced.close();
        options.close();
        cache.close();
    }

    private static Options tracked() {
        Properties tracking = new Properties();
        // Make RocksDB track its WAL files in the manifest. Otherwise, it would not notice a missing or truncated WAL
        // file if a newer one exists. The Java API has no setter for this option, so it is set as a property.
        tracking.setProperty("track_and_verify_wals_in_manifest", "true");
        try (DBOptions tracked = DBOptions.getDBOptionsFromProps(tracking);
                ColumnFamilyOptions others = new ColumnFamilyOptions()) {
            return new Options(tracked, others);
        }
    }

    private static Options options(RocksDbOptions settings, LRUCache cache) {
        return tracked()
                // Fail to open the database unless all synced data can be recovered. Tolerate only an incomplete last
                // record in the write-ahead log.
                .setWalRecoveryMode(WALRecoveryMode.TolerateCorruptedTailRecords)
                .setParanoidChecks(true)
                // Flush the recovered data when the database opens. After a process crash, that data may exist only in
                // the OS page cache, and it must be durable before Raft relies on it.
                .setAvoidFlushDuringRecovery(false)
                .setWriteBufferSize(settings.writeBufferBytes())
                .setMaxWriteBufferNumber(2)
                .setTableFormatConfig(new BlockBasedTableConfig()
                        .setBlockCache(cache)
                        .setFormatVersion(StateMachineDatabaseOptions.TABLE_FORMAT))
                // Do not compress: the application's commands may well be incompressible.
                .setCompressionType(CompressionType.NO_COMPRESSION)
                .setMaxOpenFiles(MAX_OPEN_FILES)
                .setMaxBackgroundJobs(2)
                .setMaxManifestFileSize(MANIFEST_BYTES)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setMaxLogFileSize(INFO_LOG_BYTES)
                .setKeepLogFileNum(INFO_LOGS)
                .setStatsDumpPeriodSec(0);
    }

    /** Opens a database, or creates it if its directory is empty or missing. */
    static RaftLogDatabase open(Path directory, RocksDbOptions settings) throws StorageException {
        RocksDbLibraryLoader.load();
        try {
            Disk disk = new FileDisk();
            if (!disk.exists(directory.resolve(CURRENT))) {
                create(disk, directory, settings);
            } else if (disk.list(directory).stream().noneMatch(name -> name.endsWith(LOG))) {
                // An existing database always has a WAL file. If that file is missing, fail, because RocksDB would open
                // the database anyway and silently lose the data.
                throw new StorageException(damaged(directory, "its newest log, a file like 000004.log, is missing"));
            }
        } catch (IOException e) {
            throw failed("create", directory, e);
        }
        RaftLogDatabase database;
        try {
            database = new RaftLogDatabase(directory, settings, false);
        } catch (RocksDBException e) {
            throw failed("open", directory, e);
        }
        boolean done = false;
        try {
            byte[] format = database.get(LogKeyEncoder.FORMAT).orElse(NO_FORMAT);
            if (!Arrays.equals(format, FORMAT)) {
                throw new StorageException(directory + " is not a log that this version reads: expected the format "
                        + text(FORMAT) + ", found " + text(format)
                        + ". Give the log a directory of its own, or start the version that wrote it");
            }
            done = true;
            return database;
        } finally {
            if (!done) {
                database.close();
            }
        }
    }

    /**
     * Creates a database so that a crash never leaves one that looks complete but is not. The database is built in a
     * subdirectory, and its files are then moved into the given directory, with the file {@code CURRENT} last. Renaming
     * the whole directory is not possible, because it may be a symbolic link or a mount point.
     */
    private static void create(Disk disk, Path directory, RocksDbOptions settings)
            throws IOException, StorageException {
        Path building = directory.resolve(BUILDING);
        // Detect an interrupted attempt to create the database, whose files may be deleted. Creation ends by moving the
        // file CURRENT out of the temporary subdirectory, so it was interrupted if the file is still there.
        boolean unfinished = disk.exists(building.resolve(CURRENT));
        for (String name : Directories.contents(disk, directory)) {
            if (directory.resolve(name).equals(building)) {
                continue;
            }
            if (!unfinished) {
                throw new StorageException(directory + " holds files and no RocksDB database. Give the log a directory"
                        + " of its own, or restore the database");
            }
            disk.delete(directory.resolve(name));
            disk.syncDirectory(directory);
        }
        Directories.deleteContents(disk, building);
        disk.createDurably(directory);
        disk.createDurably(building);
        try (RaftLogDatabase database = new RaftLogDatabase(building, settings, true);
                WriteBatch batch = new WriteBatch()) {
            batch.put(LogKeyEncoder.FORMAT, FORMAT);
            database.write(batch, true);
        } catch (RocksDBException e) {
            throw failed("create", directory, e);
        }
        for (String name : disk.list(building)) {
            if (!name.equals(CURRENT)) {
                disk.rename(building.resolve(name), directory.resolve(name));
            }
        }
        disk.syncDirectory(directory);
        disk.rename(building.resolve(CURRENT), directory.resolve(CURRENT));
        disk.delete(building);
        disk.syncDirectory(directory);
    }

    /** An operation on the open database. */
    private interface Action<T> {
        T on(RocksDB db) throws RocksDBException, StorageException;
    }

    private <T> T use(String what, Action<T> action) throws StorageException {
        Lock shared = use.readLock();
        shared.lock();
        try {
            if (closed) {
                throw new StorageException(directory + " was closed");
            }
            return action.on(db);
        } catch (RocksDBException e) {
            throw failed(what, e);
        } finally {
            shared.unlock();
        }
    }

    Optional<byte[]> get(byte[] key) throws StorageException {
        return use("read", open -> Optional.ofNullable(open.get(key)));
    }

    /**
     * Writes a batch atomically. If {@code sync} is true, it is durable; otherwise it survives only a crash of the
     * process.
     */
    void write(WriteBatch batch, boolean sync) throws StorageException {
        var unused = use("write to", open -> {
            open.write(sync ? synced : unsynced, batch);
            return batch;
        });
    }

    record Pair(byte[] key, byte[] value) {}

    /**
     * Returns all entries from {@code from}, inclusive, to {@code to}, exclusive, in key order. Only for small ranges.
     */
    List<Pair> all(byte[] from, byte[] to) throws StorageException {
        return iterate(from, to, iterator -> {
            List<Pair> all = new ArrayList<>();
            for (iterator.seekToFirst(); iterator.isValid(); iterator.next()) {
                all.add(new Pair(iterator.key(), iterator.value()));
            }
            return all;
        });
    }

    /** Returns the last key from {@code from}, inclusive, to {@code to}, exclusive. */
    Optional<byte[]> last(byte[] from, byte[] to) throws StorageException {
        return iterate(from, to, iterator -> {
            iterator.seekToLast();
            return iterator.isValid() ? Optional.of(iterator.key()) : Optional.empty();
        });
    }

    /** An operation on an iterator. */
    interface Visit<T> {
        T with(RocksIterator iterator) throws RocksDBException, StorageException;
    }

    /**
     * Runs an operation with an iterator from {@code from}, inclusive, to {@code to}, exclusive. The reads do not fill
     * the block cache.
     */
    <T> T iterate(byte[] from, byte[] to, Visit<T> visit) throws StorageException {
        return use("read", open -> {
            try (Slice lower = new Slice(from);
                    Slice upper = new Slice(to);
                    ReadOptions bounds = new ReadOptions()
                            .setIterateLowerBound(lower)
                            .setIterateUpperBound(upper)
                            .setFillCache(false);
                    RocksIterator iterator = open.newIterator(bounds)) {
                T result = visit.with(iterator);
                iterator.status();
                return result;
            }
        });
    }

    /** Returns the approximate size of a key range, without reading from disk. */
    long approximateBytes(byte[] from, byte[] to) throws StorageException {
        return use("measure", open -> {
            try (Slice lower = new Slice(from);
                    Slice upper = new Slice(to)) {
                return open.getApproximateSizes(
                                List.of(new Range(lower, upper)),
                                SizeApproximationFlag.INCLUDE_FILES,
                                SizeApproximationFlag.INCLUDE_MEMTABLES)[0];
            }
        });
    }

    @Override
    public void close() {
        Lock alone = use.writeLock();
        alone.lock();
        try {
            if (!closed) {
                closed = true;
                db.close();
                closeRest();
            }
        } finally {
            alone.unlock();
        }
    }

    private static String text(byte[] format) {
        return '"' + new String(format, StandardCharsets.US_ASCII) + '"';
    }

    private static StorageException failed(String what, Path directory, IOException cause) {
        return new StorageException(
                "cannot " + what + " " + directory + ": " + cause
                        + ". Check the disk and the file permissions, then restart the member",
                cause);
    }

    private static StorageException failed(String what, Path directory, RocksDBException cause) {
        String text = String.valueOf(cause.getMessage());
        String message = "cannot " + what + " " + directory + ": " + text
                + ". The operation is not retried. Check the disk and the permissions, then restart the member";
        // Use RocksDB's error message to detect that the database is already in use. The status code is not enough,
        // because it is the same for a lock that is already held and for a lock file that cannot be opened.
        if (text.contains("/LOCK: ") && !text.contains("open a file for lock")) {
            message = directory + " is in use by another process, or by this one: " + text
                    + ". Stop that one, or give the log a directory of its own";
        } else if (RocksDbErrorClassifier.isNewerFormat(cause)) {
            message = directory + " seems to be in the format of a newer RocksDB: " + text
                    + ". Keep the files, and use the RocksDB that wrote them";
        } else if (RocksDbErrorClassifier.isDamage(cause)) {
            message = damaged(directory, text);
        } else if (RocksDbErrorClassifier.isDiskFull(cause)) {
            message = directory + " is on a full disk: " + text
                    + ". Acknowledged writes are safe. Free space, then restart the member";
        }
        return new StorageException(message, cause);
    }

    /** Returns a {@link StorageException} that describes a failed RocksDB operation. */
    StorageException failed(String what, RocksDBException cause) {
        return failed(what, directory, cause);
    }

    /** Returns the exception for a corrupt database. */
    StorageException damaged(String what) {
        return new StorageException(damaged(directory, what));
    }

    private static String damaged(Path directory, String what) {
        return directory + " is damaged: " + what + ". Put back an exact copy of the directory, never an older one; "
                + REJOIN;
    }
}
