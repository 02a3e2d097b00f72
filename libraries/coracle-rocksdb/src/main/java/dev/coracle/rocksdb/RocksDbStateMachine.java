package dev.coracle.rocksdb;

import dev.coracle.DiskStateMachine;
import dev.coracle.EntryInfo;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.node.StorageException;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A state machine that keeps its state in RocksDB. A subclass implements {@code apply} and its queries with
 * {@link #get}, {@link #put}, {@link #delete}, {@link #write} and {@link #scan}. To emit events, send messages or
 * schedule timers, a subclass also implements {@link ActiveStateMachine}.
 *
 * <p>The data access methods throw an {@link IllegalStateException} while the state machine is closed, and a
 * {@link StorageFailedException} if the disk fails. Do not catch the latter: it stops the member, so that other members
 * take over. After a disk failure in a write or a command, the state may be missing a change, so every call fails until
 * the state machine is reopened.
 *
 * <p>All state machines of a process share one memory budget outside the heap; see {@link RocksDbResources}. Only the
 * default column family is supported, so use key prefixes to separate different kinds of data. Checkpoints and digests
 * fail if the database has more column families.
 *
 * <p>On a full disk, checkpoints fail, and commands are applied until the write buffers are full. A write then waits
 * for free space, and stops the member after 30 seconds.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results, or {@link Void} if there are none
 */
public abstract class RocksDbStateMachine<C, R extends @Nullable Object> implements DiskStateMachine<C, R> {
    private static final Logger LOG = LoggerFactory.getLogger(RocksDbStateMachine.class);

    /** How long a write waits for free disk space. RocksDB checks for it every five seconds. */
    private static final int FULL_DISK_SECONDS = 30;

    private final Set<Pin> pins = ConcurrentHashMap.newKeySet();
    private @Nullable StateMachineDatabase open;
    private @Nullable StorageException loadFailure;

    /**
     * The thread that is applying a command, or null. The field need not be volatile, because it is only compared with
     * the current thread, and a thread always sees its own writes.
     */
    private @Nullable Thread applying;

    /**
     * The I/O failure that may have left this database inconsistent with those of the other members, or null if there
     * has been none.
     */
    private volatile @Nullable UncheckedIOException broken;

    /** A callback that adds changes to a write batch. */
    @FunctionalInterface
    public interface Changes {
        /** Adds the changes to the batch, which is valid only during this call. */
        void addTo(WriteBatch batch) throws RocksDBException;
    }

    /** A callback that serializes the key-value pairs (rows) in a point-in-time view of the database. */
    @FunctionalInterface
    public interface RowWriter {
        /**
         * Writes the database's key-value pairs to the stream. The iterator is positioned at the first pair. An
         * implementation must read only from the iterator, because the state machine may have changed since the
         * iterator was created.
         */
        void write(RocksIterator rows, DataOutputStream out) throws IOException;
    }

    /** Creates a state machine whose database is not open yet. The Raft member opens the database when it starts. */
    protected RocksDbStateMachine() {
        // Load RocksDB's native library now rather than in open(). Loading can take seconds, and the member would
        // report an open() call that slow as a hung state machine.
        try {
            RocksDbLibraryLoader.load();
        } catch (StorageException e) {
            loadFailure = e;
        }
    }

    /**
     * Customizes the RocksDB options. Called each time before the database is opened. All files must stay in the
     * database's directory.
     *
     * <p>All members must read the same data, regardless of their clocks and of when they flush or compact. Some
     * options are therefore restricted:
     *
     * <ul>
     *   <li>With a prefix extractor, iterators still see all keys, unless their {@code ReadOptions} ask for one prefix.
     *   <li>In-place updates and best-efforts recovery are always disabled, and paranoid checks are always enabled.
     *   <li>The format version of block-based tables is at most 6, which every supported RocksDB reads.
     *   <li>A custom comparator turns off the default Bloom filter. Combine a custom comparator with a filter or with
     *       blob files only if keys that compare as equal also have equal bytes.
     *   <li>A compaction filter or FIFO compaction (with its TTL) causes a logged warning, because each member then
     *       removes rows at a different time. {@code apply} and {@link #digest} must ignore rows that may have been
     *       removed. It is better to delete rows with a command.
     *   <li>The plain table format also causes a warning, because a scan then works only within one prefix.
     * </ul>
     */
    protected void configure(Options options) {}

    /** {@inheritDoc} A subclass that overrides this method must call {@code super.open} first. */
    @Override
    public synchronized void open(Path directory) throws IOException, StorageException {
        if (open != null) {
            throw new IllegalStateException(
                    "the state machine is already open in " + open.directory + "; give each member its own");
        }
        if (loadFailure != null) {
            throw loadFailure;
        }
        try {
            open = StateMachineDatabase.open(directory, this::configure);
        } catch (RocksDBException e) {
            throw new IOException(explain(directory, e), e);
        }
        for (String hazard : open.options.hazards()) {
            LOG.warn(
                    "{}.configure sets {}. Members may give different answers, and their states may diverge; remove it",
                    getClass().getName(),
                    hazard);
        }
    }

    /**
     * {@inheritDoc}
     *
     * <p>If a database operation fails during the command, this implementation rethrows that failure, even if the
     * subclass's own code has caught it. A subclass that overrides this overload loses that safeguard, so it must let
     * every {@link UncheckedIOException} propagate.
     */
    @Override
    public R apply(C command, EntryInfo entry) {
        applying = Thread.currentThread();
        R result;
        try {
            result = applyWithAnyEffects(command, entry);
        } catch (RuntimeException e) {
            requireUnbroken();
            throw e;
        } finally {
            applying = null;
        }
        requireUnbroken();
        return result;
    }

    /**
     * Applies a command, and passes the entry's {@code Effects} along if the subclass implements
     * {@link ActiveStateMachine}. This repeats the logic of that interface's default {@code apply(command, entry)},
     * which this class overrides.
     */
    // The cast is safe, because the entry's Effects object uses this machine's command type.
    @SuppressWarnings("unchecked")
    private R applyWithAnyEffects(C command, EntryInfo entry) {
        return this instanceof ActiveStateMachine && entry.effects().isPresent()
                ? ((ActiveStateMachine<C, R>) this)
                        .apply(command, (Effects<C>) entry.effects().get())
                : apply(command);
    }

    /** Returns the value of a key, or null if the key does not exist. */
    protected final synchronized byte @Nullable [] get(byte[] key) {
        try {
            return db().get(key);
        } catch (RocksDBException e) {
            throw failed(e);
        }
    }

    /** Sets the value of a key. */
    protected final void put(byte[] key, byte[] value) {
        change((db, options) -> db.put(options, key, value), (long) key.length + value.length);
    }

    /** Deletes a key, if it exists. */
    protected final void delete(byte[] key) {
        change((db, options) -> db.delete(options, key), key.length);
    }

    /**
     * Writes several changes atomically. The batch also offers further operations, such as {@code deleteRange}. A
     * {@code singleDelete} is written as an ordinary deletion.
     *
     * @throws IllegalArgumentException if a range ends before it starts, or if the database's options do not allow a
     *     change, such as a merge without a merge operator. Nothing is written in that case, and every member gets the
     *     same exception, so {@code apply} may catch it and refuse the command
     */
    protected final synchronized void write(Changes changes) {
        try (WriteBatch batch = new ValidatingWriteBatch(opened().options)) {
            changes.addTo(batch);
            change((db, options) -> db.write(options, batch), batch.getDataSize());
        } catch (RocksDBException e) {
            throw failed(e);
        }
    }

    /**
     * Passes key-value pairs to the visitor in ascending key order, starting at or after the key {@code first}. The
     * scan stops when the visitor returns false.
     */
    protected final synchronized void scan(byte[] first, BiPredicate<byte[], byte[]> visitor) {
        try (RocksIterator rows = opened().newScan()) {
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
     * Returns the underlying RocksDB database, for reads that the other methods do not offer. Use it only within the
     * current command or query, and close all iterators before returning. Using the database or an iterator after the
     * state machine has closed crashes the JVM.
     *
     * <p>Do not write to the database directly. Such writes are not validated, and an invalid one makes the next write
     * fail, which stops the member.
     */
    protected final RocksDB db() {
        return opened().db;
    }

    /**
     * Captures the database's current contents as a view that later writes do not affect. Use this method to implement
     * {@link #digest} or {@link #snapshot}. The view is closed at the latest when the state machine closes.
     *
     * @param writer serializes the captured keys and values; it is called later, when the view is written to a stream
     */
    protected final synchronized PinnedState pin(RowWriter writer) {
        Pin pin = new Pin(opened(), writer);
        pins.add(pin);
        return pin;
    }

    /** Returns a point-in-time view of all keys and values in key order, from which the state's digest is computed. */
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
        return StateMachineDatabase.neverChanges(file);
    }

    @Override
    public synchronized void checkpoint(Path target) throws IOException {
        StateMachineDatabase database = opened();
        try {
            database.checkpoint(target);
        } catch (RocksDBException e) {
            throw new IOException(explain(database.directory, e), e);
        }
    }

    /** {@inheritDoc} A subclass that overrides this method must call {@code super.close} last. */
    @Override
    public void close() {
        pins.forEach(Pin::close);
        synchronized (this) {
            if (open != null) {
                open.close();
                open = null;
                broken = null;
            }
        }
    }

    private synchronized StateMachineDatabase opened() {
        if (open == null) {
            throw new IllegalStateException(
                    "the state machine is not open; use it only in apply and in the queries of Raft.read");
        }
        requireUnbroken();
        return open;
    }

    private void requireUnbroken() {
        UncheckedIOException failure = broken;
        if (failure != null) {
            throw failure;
        }
    }

    /**
     * Writes a change to the database, retrying for a limited time if the disk is full. A retry is safe, because a
     * write that fails for lack of space changes nothing.
     */
    private synchronized void change(StateMachineDatabase.Change change, long bytes) {
        for (int seconds = 0; ; seconds++) {
            StateMachineDatabase database = opened();
            try {
                database.write(change, bytes);
                return;
            } catch (RocksDBException e) {
                if (RocksDbErrorClassifier.isMisuse(e) && database.takesWrites()) {
                    throw failed(e);
                }
                if (!RocksDbErrorClassifier.isDiskFull(e) || seconds == FULL_DISK_SECONDS) {
                    throw broke(database.directory, e);
                }
                if (seconds == 0) {
                    LOG.warn(
                            "the disk of {} is full; the member stops unless there is space within {} s",
                            database.directory,
                            FULL_DISK_SECONDS);
                }
                try {
                    wait(1_000);
                } catch (InterruptedException interrupted) {
                    Thread.currentThread().interrupt();
                    throw broke(database.directory, e);
                }
            }
        }
    }

    /**
     * Returns an unchecked exception for a failed RocksDB call that modified nothing. The database remains usable,
     * unless the call was made while applying a command.
     */
    private RuntimeException failed(RocksDBException e) {
        Path directory = opened().directory;
        if (RocksDbErrorClassifier.isMisuse(e)) {
            return new IllegalArgumentException(explain(directory, e), e);
        }
        return Thread.currentThread().equals(applying)
                ? broke(directory, e)
                : new StorageFailedException(explain(directory, e), new IOException(e));
    }

    private UncheckedIOException broke(Path directory, RocksDBException e) {
        String text = RocksDbErrorClassifier.isMisuse(e)
                ? "RocksDB in " + directory
                        + " accepts no more writes, because it could not insert this one, or an earlier one that was made with db() ("
                        + e.getMessage() + "). Correct the state machine"
                : explain(directory, e);
        UncheckedIOException failure = new StorageFailedException(text, new IOException(e));
        broken = failure;
        return failure;
    }

    private static String explain(Path directory, RocksDBException e) {
        String cause = " (" + e.getMessage() + "). ";
        if (RocksDbErrorClassifier.isMisuse(e)) {
            return "RocksDB in " + directory + " refuses a call or an option" + cause + "Correct the state machine";
        }
        if (RocksDbErrorClassifier.isDiskFull(e)) {
            return "the disk of " + directory + " is full" + cause + "Free space";
        }
        if (RocksDbErrorClassifier.isNewerFormat(e)) {
            return directory + " seems to be in the format of a newer RocksDB" + cause
                    + "Keep the files, and use the RocksDB that wrote them";
        }
        if (RocksDbErrorClassifier.isDamage(e)) {
            return directory + " is damaged" + cause + "The checkpoint shares its files: remove this member, and let it"
                    + " join again with an empty directory";
        }
        return "RocksDB cannot use " + directory + cause
                + "Check the disk and the permissions, then restart the member";
    }

    /**
     * A point-in-time view of the database's contents. It is backed by a RocksDB iterator, which does not see later
     * writes.
     */
    private final class Pin implements PinnedState {
        private final StateMachineDatabase database;
        private final RowWriter writer;
        private final RocksIterator rows;

        Pin(StateMachineDatabase database, RowWriter writer) {
            this.database = database;
            this.writer = writer;
            this.rows = database.newFullScan();
        }

        @Override
        public synchronized void writeTo(OutputStream out) throws IOException {
            if (!pins.contains(this)) {
                throw new IOException("the pinned state of " + database.directory + " was closed");
            }
            try {
                database.requireOneFamily();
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
