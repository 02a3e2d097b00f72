package dev.coracle.rocksdb;

import dev.coracle.DiskStateMachine;
import dev.coracle.node.StorageException;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.FlushOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteBufferManager;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A state machine in RocksDB. A subclass writes {@code apply} and its queries with {@link #get}, {@link #put}, {@link #delete},
 * {@link #write} and {@link #scan}. These throw an {@link UncheckedIOException} if the disk fails, which {@code apply} must let
 * pass, and an {@link IllegalStateException} while the machine is closed.
 *
 * <p>All machines of a process share 96 MiB outside the heap, of which write buffers take up to half. There is only the default
 * column family; keep kinds of data apart by prefixes of their keys. A database with further families gets no checkpoint and
 * no digest.
 *
 * <p>On a full disk checkpoints fail, and commands are applied for as long as the write buffers have room. Then a write waits
 * for space, and stops the member after 30 seconds.
 *
 * @param <C> the commands
 * @param <R> the results; {@link Void} if there are none
 */
public abstract class RocksDbStateMachine<C, R extends @Nullable Object> implements DiskStateMachine<C, R> {
    private static final Logger LOG = LoggerFactory.getLogger(RocksDbStateMachine.class);
    private static final long MIB = 1 << 20;

    /** RocksDB looks for free space every five seconds. */
    private static final int FULL_DISK_SECONDS = 30;

    private final Set<Pin> pins = ConcurrentHashMap.newKeySet();
    private @Nullable Open open;

    /** Adds changes to a batch. */
    @FunctionalInterface
    public interface Changes {
        /** Adds them; the batch is valid only during the call. */
        void addTo(WriteBatch batch) throws RocksDBException;
    }

    /** Writes a pinned state. */
    @FunctionalInterface
    public interface RowWriter {
        /** Writes the rows of an iterator that stands at the first one. It must not use the machine, which has moved on. */
        void write(RocksIterator rows, DataOutputStream out) throws IOException;
    }

    private record Open(Path directory, Options options, RocksDB db) {}

    /** The native objects of all machines, which live as long as the process. */
    private static final class Shared {
        static final LRUCache CACHE = new LRUCache(96 * MIB);
        static final WriteBufferManager BUFFERS = new WriteBufferManager(48 * MIB, CACHE);
        static final BloomFilter FILTER = new BloomFilter();
        static final WriteOptions UNLOGGED = new WriteOptions().setDisableWAL(true);
        static final ReadOptions UNCACHED = new ReadOptions().setFillCache(false);

        /** Otherwise a flush waits for compactions first. */
        static final FlushOptions AT_ONCE = new FlushOptions().setAllowWriteStall(true);
    }

    /** A machine that is not open yet. */
    protected RocksDbStateMachine() {}

    /** Changes the options before each opening. All files must stay in the database's directory. */
    protected void configure(Options options) {}

    /** {@inheritDoc} An override calls this method first. */
    @Override
    public synchronized void open(Path directory) throws IOException, StorageException {
        if (open != null) {
            throw new IllegalStateException(
                    "the state machine is already open in " + open.directory + "; give each member its own");
        }
        NativeCode.load();
        Options options = defaults();
        try (Stream<Path> files = Files.list(directory)) {
            configure(options.setCreateIfMissing(files.findAny().isEmpty()));
            open = new Open(directory, options, RocksDB.open(options, directory.toString()));
        } catch (RocksDBException e) {
            throw new IOException(explain(directory, e), e);
        } finally {
            if (open == null) {
                options.close();
            }
        }
    }

    private static Options defaults() {
        return new Options()
                // The applier waits for this much to be flushed at a checkpoint.
                .setWriteBufferSize(16 * MIB)
                .setWriteBufferManager(Shared.BUFFERS)
                // Indexes and filters are cached in pieces, so memory does not grow with the state.
                .setTableFormatConfig(new BlockBasedTableConfig()
                        .setBlockCache(Shared.CACHE)
                        .setFilterPolicy(Shared.FILTER)
                        .setIndexType(IndexType.kTwoLevelIndexSearch)
                        .setPartitionFilters(true)
                        .setCacheIndexAndFilterBlocks(true))
                // With these two, opening does not read from every file.
                .setMaxOpenFiles(512)
                .setSkipStatsUpdateOnDbOpen(true)
                .setAvoidFlushDuringShutdown(true)
                .setAllowFAllocate(false)
                // Every checkpoint copies the manifest.
                .setMaxManifestFileSize(MIB)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setMaxLogFileSize(MIB)
                .setKeepLogFileNum(2)
                .setStatsDumpPeriodSec(0);
    }

    /** The value at a key, or null. */
    protected final synchronized byte @Nullable [] get(byte[] key) {
        try {
            return db().get(key);
        } catch (RocksDBException e) {
            throw failed(e);
        }
    }

    /** Sets the value at a key. */
    protected final void put(byte[] key, byte[] value) {
        change(db -> db.put(Shared.UNLOGGED, key, value));
    }

    /** Deletes the value at a key, if there is one. */
    protected final void delete(byte[] key) {
        change(db -> db.delete(Shared.UNLOGGED, key));
    }

    /** Writes several changes in one call, or those that only a batch offers, such as the deletion of a range. */
    protected final synchronized void write(Changes changes) {
        opened();
        try (WriteBatch batch = new WriteBatch()) {
            changes.addTo(batch);
            change(db -> db.write(Shared.UNLOGGED, batch));
        } catch (RocksDBException e) {
            throw failed(e);
        }
    }

    /** Visits the keys from {@code first} on with their values, in ascending order, until the visitor returns false. */
    protected final synchronized void scan(byte[] first, BiPredicate<byte[], byte[]> visitor) {
        try (RocksIterator rows = db().newIterator()) {
            rows.seek(first);
            while (rows.isValid() && visitor.test(rows.key(), rows.value())) {
                rows.next();
            }
            rows.status();
        } catch (RocksDBException e) {
            throw failed(e);
        }
    }

    /**
     * The database, for what the other methods do not offer. Use it only within the current command or query, and close its
     * iterators there: their use after the machine has closed crashes the JVM.
     */
    protected final RocksDB db() {
        return opened().db;
    }

    /** Pins the rows as they are now, for {@link #digest} or {@link #snapshot}. Closing the machine ends the pin, too. */
    protected final synchronized PinnedState pin(RowWriter writer) {
        Pin pin = new Pin(opened(), writer);
        pins.add(pin);
        return pin;
    }

    /** All keys and values in their order. */
    @Override
    public Optional<PinnedState> digest() {
        return Optional.of(pin((rows, out) -> {
            for (; rows.isValid(); rows.next()) {
                for (byte[] bytes : new byte[][] {rows.key(), rows.value()}) {
                    out.writeInt(bytes.length);
                    out.write(bytes);
                }
            }
        }));
    }

    @Override
    public final boolean neverChanges(String file) {
        return file.endsWith(".sst") || file.endsWith(".blob");
    }

    // RocksDB's own Checkpoint would sync on the applier, and fails where the system refuses a link with EPERM.
    @Override
    public synchronized void checkpoint(Path target) throws IOException {
        Open now = opened();
        try {
            // A failed flush would make the database read-only.
            long needed = 2 * now.db.getLongProperty("rocksdb.cur-size-all-mem-tables") + 4 * MIB;
            long usable = now.directory.toFile().getUsableSpace();
            if (usable < needed) {
                throw new IOException("the disk of " + now.directory + " is full: " + usable
                        + " bytes are free, and a checkpoint needs " + needed + ". Nothing is lost; free space");
            }
            now.db.flush(Shared.AT_ONCE);
            now.db.disableFileDeletions();
            try {
                requireOneFamily(now);
                linkFiles(now.directory, now.db.getLiveFiles(false), Files.createDirectories(target));
            } finally {
                now.db.enableFileDeletions();
            }
        } catch (RocksDBException e) {
            throw new IOException(explain(now.directory, e), e);
        }
    }

    private void linkFiles(Path directory, RocksDB.LiveFiles live, Path target) throws IOException {
        for (String file : live.files) {
            String name = file.substring(1); // Each begins with a slash.
            Path from = directory.resolve(name);
            Path to = target.resolve(name);
            if (neverChanges(name)) {
                try {
                    Files.createLink(to, from);
                } catch (IOException | UnsupportedOperationException noLinks) {
                    Files.copy(from, to);
                }
            } else if (name.startsWith("MANIFEST-")) {
                // Compactions go on: they append to the manifest, and may point CURRENT to a new one.
                try (FileChannel copy = FileChannel.open(Files.copy(from, to), StandardOpenOption.WRITE)) {
                    copy.truncate(live.manifestFileSize);
                }
                Files.writeString(target.resolve("CURRENT"), name + "\n");
            }
        }
    }

    private static void requireOneFamily(Open now) throws IOException, RocksDBException {
        int families = RocksDB.listColumnFamilies(now.options, now.directory.toString())
                .size();
        if (families > 1) {
            throw new IOException("the database in " + now.directory + " has " + families + " column families, but a"
                    + " RocksDbStateMachine supports only the default one. Use prefixes of keys instead");
        }
    }

    /** {@inheritDoc} An override calls this method last. */
    @Override
    public void close() {
        pins.forEach(Pin::close);
        synchronized (this) {
            if (open != null) {
                open.db.close();
                open.options.close();
                open = null;
            }
        }
    }

    private synchronized Open opened() {
        if (open == null) {
            throw new IllegalStateException(
                    "the state machine is not open; use it only in apply and in the queries of Raft.read");
        }
        return open;
    }

    private interface Change {
        void applyTo(RocksDB db) throws RocksDBException;
    }

    /** A database that is read-only for lack of space refuses a change as a whole, so it can be repeated. */
    private synchronized void change(Change change) {
        for (int seconds = 0; ; seconds++) {
            try {
                change.applyTo(db());
                return;
            } catch (RocksDBException e) {
                if (!isDiskFull(e) || seconds == FULL_DISK_SECONDS) {
                    throw failed(e);
                }
                if (seconds == 0) {
                    LOG.warn(
                            "the disk of {} is full; the member stops unless there is space within {} s",
                            opened().directory,
                            FULL_DISK_SECONDS);
                }
                try {
                    wait(1_000);
                } catch (InterruptedException interrupted) {
                    Thread.currentThread().interrupt();
                    throw failed(e);
                }
            }
        }
    }

    /** By the text, since a stalled write has another status and only quotes its cause. */
    private static boolean isDiskFull(RocksDBException e) {
        return String.valueOf(e.getMessage()).contains("No space left on device");
    }

    private static boolean hasCode(RocksDBException e, Status.Code code) {
        return e.getStatus() != null && e.getStatus().getCode() == code;
    }

    private static boolean isMisuse(RocksDBException e) {
        return hasCode(e, Status.Code.InvalidArgument) || hasCode(e, Status.Code.NotSupported);
    }

    private RuntimeException failed(RocksDBException e) {
        String text = explain(opened().directory, e);
        return isMisuse(e) ? new IllegalArgumentException(text, e) : new UncheckedIOException(text, new IOException(e));
    }

    private static String explain(Path directory, RocksDBException e) {
        String cause = " (" + e.getMessage() + "). ";
        if (isMisuse(e)) {
            return "RocksDB in " + directory + " refuses a call or an option" + cause + "Correct the state machine";
        }
        if (isDiskFull(e)) {
            return "the disk of " + directory + " is full" + cause + "Free space";
        }
        if (hasCode(e, Status.Code.Corruption)) {
            return directory + " is damaged" + cause + "The checkpoint shares its files: remove this member, and let it"
                    + " join again with an empty directory";
        }
        return "RocksDB cannot use " + directory + cause + "Check the disk and the permissions, then start again";
    }

    /** An iterator, which sees the rows as they were when it was made. */
    private final class Pin implements PinnedState {
        private final Open database;
        private final RowWriter writer;
        private final RocksIterator rows;

        Pin(Open database, RowWriter writer) {
            this.database = database;
            this.writer = writer;
            this.rows = database.db.newIterator(Shared.UNCACHED);
        }

        @Override
        public synchronized void writeTo(OutputStream out) throws IOException {
            if (!pins.contains(this)) {
                throw new IOException("the pinned state of " + database.directory + " was closed");
            }
            try {
                requireOneFamily(database);
                DataOutputStream data = new DataOutputStream(new BufferedOutputStream(out));
                rows.seekToFirst();
                writer.write(rows, data);
                rows.status();
                data.flush();
            } catch (RocksDBException e) {
                throw new IOException(explain(database.directory, e), e);
            }
        }

        @Override
        public synchronized void close() {
            rows.close();
            pins.remove(this);
        }
    }
}
