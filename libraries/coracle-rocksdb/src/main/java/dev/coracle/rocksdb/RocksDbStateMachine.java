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
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A state machine that keeps its state in RocksDB. A subclass implements {@code apply} and its queries with
 * {@link #get}, {@link #put}, {@link #delete}, {@link #write} and {@link #scan}. A command that may be refused after
 * its first change uses a {@link #transaction}, and a slow query uses {@link #readView}. To emit events, send messages or
 * schedule timers, a subclass also implements {@link ActiveStateMachine}.
 *
 * <p>The data access methods throw an {@link IllegalStateException} while the state machine is closed, and a
 * {@link StorageFailedException} if the disk fails. Do not catch the latter: it stops the member, so that other members
 * take over. After a disk failure in a write or a command, the state may be missing a change, so every call fails until
 * the state machine is reopened.
 *
 * <p>All state machines of a process share one memory budget outside the heap; see {@link RocksDbResources}.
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

    private boolean inTransaction;

    /** The directory of the latest import, whose damage is that of the source, or null. */
    private volatile @Nullable Path importDirectory;

    /**
     * The thread that is applying a command, or null. The field need not be volatile: a thread always sees its own
     * writes, and the monitor publishes the field together with the command's first change.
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
     * Customizes the RocksDB options. Called each time before the database is opened. They apply to all column
     * families.
     *
     * <p>All members must read the same data, regardless of their clocks and of when they flush or compact. Some
     * options are therefore restricted:
     *
     * <ul>
     *   <li>With a prefix extractor, iterators still see all keys, unless their {@code ReadOptions} ask for one prefix.
     *   <li>In-place updates and best-efforts recovery are always disabled, and paranoid checks are always enabled.
     *   <li>Separate directories for tables or the write-ahead log are ignored, and so is the log's recovery mode.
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

    /**
     * Returns the names of the column families besides {@code "default"}, which the methods without a family use. Called
     * each time before the database is opened. Using any other name causes an {@link IllegalArgumentException}.
     *
     * <p>A database that has an undeclared family does not open. A family is created at its first write, so the
     * application can roll back to a version without the family until then. Each family takes about 70 KiB outside the
     * memory budget.
     */
    protected List<String> columnFamilies() {
        return List.of();
    }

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
        String imported = directory.equals(importDirectory) ? RocksDbImportCheck.optionsOf(directory) : "";
        try {
            open = StateMachineDatabase.open(directory, columnFamilies(), this::configure, !imported.isEmpty());
        } catch (RocksDBException e) {
            throw new IOException(explain(directory, e), e);
        }
        if (!imported.isEmpty()) {
            try {
                RocksDbImportCheck.requireSameMergeOperator(imported, RocksDbImportCheck.optionsOf(directory));
            } catch (IOException e) {
                close();
                throw e;
            }
        }
        for (String hazard : open.options.hazards()) {
            LOG.warn(
                    "{}.configure sets {}. Members may give different answers, and their states may diverge; remove it",
                    getClass().getName(),
                    hazard);
        }
    }

    @Override
    public R apply(C command, EntryInfo entry) {
        // A wrapper or a test may call this method without the guard.
        return guardApply(() -> applyWithAnyEffects(command, entry));
    }

    /** Runs a command. If a database operation fails during it, rethrows that failure, even if the command caught it. */
    @Override
    public final R guardApply(Supplier<R> apply) {
        Thread outer = applying;
        applying = Thread.currentThread();
        R result;
        try {
            result = apply.get();
        } catch (RuntimeException e) {
            requireUnbroken();
            throw e;
        } finally {
            applying = outer;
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
    protected final byte @Nullable [] get(byte[] key) {
        return get(ColumnFamilies.DEFAULT, key);
    }

    /** Returns the value of a key in a column family, or null if the key does not exist. */
    protected final synchronized byte @Nullable [] get(String family, byte[] key) {
        StateMachineDatabase database = opened();
        ColumnFamilyHandle handle = database.families.find(family);
        try {
            return handle == null ? null : database.db.get(handle, key);
        } catch (RocksDBException e) {
            throw failed(database.directory, e);
        }
    }

    /** Sets the value of a key. */
    protected final void put(byte[] key, byte[] value) {
        change((db, options) -> db.put(options, key, value), (long) key.length + value.length);
    }

    /** Sets the value of a key in a column family. */
    protected final void put(String family, byte[] key, byte[] value) {
        change((db, options) -> db.put(findOrCreate(family), options, key, value), (long) key.length + value.length);
    }

    /** Deletes a key, if it exists. */
    protected final void delete(byte[] key) {
        change((db, options) -> db.delete(options, key), key.length);
    }

    /** Deletes a key from a column family, if it exists. */
    protected final void delete(String family, byte[] key) {
        change((db, options) -> db.delete(findOrCreate(family), options, key), key.length);
    }

    /**
     * Writes several changes atomically. The batch also offers further operations, such as {@code deleteRange}. A
     * {@code singleDelete} is written as an ordinary deletion. For column families other than the default, use a
     * {@link #transaction}.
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
            throw failed(opened().directory, e);
        }
    }

    /**
     * Runs a function in a transaction, and returns its result. The transaction's changes are written atomically when
     * the function returns, and are discarded if it throws, for example a {@code CommandRefusedException}.
     *
     * <p>The function must use the transaction's methods. The state machine's own {@code get} and {@code scan} do not see
     * the pending changes. Its {@code put}, {@code delete}, {@code write} and {@code transaction} throw an
     * {@link IllegalStateException}, because their changes could not be discarded.
     *
     * @throws IllegalArgumentException if the database's options do not allow a change, as in {@link #write}
     * @throws IllegalStateException if the database has a custom comparator in native code
     */
    protected final synchronized <T extends @Nullable Object> T transaction(Function<RocksDbTransaction, T> body) {
        requireNoTransaction();
        RocksDbTransaction transaction = new RocksDbTransaction(this, opened());
        T result;
        inTransaction = true;
        try {
            result = body.apply(transaction);
        } finally {
            inTransaction = false;
            transaction.end();
        }
        write(transaction::addTo);
        return result;
    }

    /**
     * Passes key-value pairs to the visitor in ascending key order, starting at or after the key {@code first}. The
     * scan stops when the visitor returns false.
     */
    protected final void scan(byte[] first, BiPredicate<byte[], byte[]> visitor) {
        scan(ColumnFamilies.DEFAULT, first, visitor);
    }

    /** Scans a column family in the same way as {@link #scan(byte[], BiPredicate)} scans the default one. */
    protected final synchronized void scan(String family, byte[] first, BiPredicate<byte[], byte[]> visitor) {
        StateMachineDatabase database = opened();
        ColumnFamilyHandle handle = database.families.find(family);
        if (handle == null) {
            return;
        }
        try (RocksIterator rows = database.newScan(handle)) {
            rows.seek(first);
            while (rows.isValid() && visitor.test(rows.key(), rows.value())) {
                rows.next();
            }
            rows.status();
        } catch (RocksDBException e) {
            throw failed(database.directory, e);
        }
    }

    /**
     * Opens a view of the current state, runs a function on it in the executor, and closes the view. Call this method in
     * the query of {@code Raft.readAsync} or in {@code queryAsync}, and return the future. The function then reads a state
     * with the query's consistency, and does not delay commands. Cancelling the future closes the view, which ends a scan.
     *
     * @see #openView
     */
    protected final <T extends @Nullable Object> CompletableFuture<T> readView(
            Executor executor, Function<RocksDbReader, T> query) {
        RocksDbView view = openView();
        try {
            CompletableFuture<T> result = CompletableFuture.supplyAsync(() -> query.apply(view), executor);
            var unused = result.whenComplete((value, failure) -> view.close());
            return result;
        } catch (RuntimeException rejected) {
            view.close();
            throw rejected;
        }
    }

    /**
     * Opens a view of the current state, which any thread may read and which the caller must close. Call this method in
     * a query, so that the view has the query's consistency and lies between two commands.
     *
     * <p>A view that stays open for ten minutes causes a logged warning. If 10,000 views are open, this method logs the
     * warning too, and closes the oldest view that is not being scanned.
     */
    protected final synchronized RocksDbView openView() {
        StateMachineDatabase database = opened();
        Thread applier = applying;
        if (applier != null && !applier.equals(Thread.currentThread())) {
            throw new IllegalStateException(
                    "another thread is applying a command; open a view only in a query, such as that of Raft.readAsync");
        }
        RocksDbView view = new RocksDbView(database, e -> failed(database.directory, e));
        database.views.add(view, System.nanoTime());
        return view;
    }

    /**
     * Returns the underlying RocksDB database, for reads that the other methods do not offer. Use it only within the
     * current command or query, and close all iterators before returning. Using the database or an iterator after the
     * state machine has closed crashes the JVM, and so does closing the database or its default family's handle.
     *
     * <p>Do not write to the database directly. Such writes are not validated, and an invalid one makes the next write
     * fail, which stops the member.
     */
    protected final RocksDB db() {
        return opened().db;
    }

    /**
     * Captures the default column family's current contents, which later writes do not affect. Use this method to
     * implement {@link #digest} or {@link #snapshot}. The pinned state is closed at the latest when the state machine
     * closes. Writing it fails if another family has rows, because they would be missing.
     *
     * @param writer serializes the captured keys and values; it is called later, when the state is written to a stream
     */
    protected final PinnedState pin(RowWriter writer) {
        return pin(writer, family -> (rows, out) -> {
            throw new IOException("pin would omit the rows of the column family " + family + "; use openView instead");
        });
    }

    private synchronized PinnedState pin(RowWriter writer, Function<String, RowWriter> others) {
        Pin pin = new Pin(opened(), writer, others);
        pins.add(pin);
        return pin;
    }

    /**
     * Captures all keys and values in key order, from which the state's digest is computed. The default column family
     * comes first, and the others follow in the order of their names, unless they are empty.
     */
    @Override
    public Optional<PinnedState> digest() {
        return Optional.of(pin(RocksDbStateMachine::writeRows, family -> (rows, out) -> {
            out.writeInt(-1); // No key has this length.
            out.writeUTF(family);
            writeRows(rows, out);
        }));
    }

    private static void writeRows(RocksIterator rows, DataOutputStream out) throws IOException {
        for (; rows.isValid(); rows.next()) {
            for (byte[] bytes : new byte[][] {rows.key(), rows.value()}) {
                out.writeInt(bytes.length);
                out.write(bytes);
            }
        }
    }

    /** Copies a closed database with its write-ahead log. Refuses a directory that has any other files. */
    @Override
    public void copyForImport(Path source, Path directory) throws Exception {
        RocksDbImportCheck.requireOneDatabase(source);
        DiskStateMachine.super.copyForImport(source, directory);
        importDirectory = directory;
    }

    @Override
    public final boolean neverChanges(String file) {
        return StateMachineDatabase.neverChanges(file);
    }

    @Override
    public synchronized void checkpoint(Path target) throws IOException {
        StateMachineDatabase database = opened();
        database.views.reportForgotten(System.nanoTime());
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

    private void requireNoTransaction() {
        if (inTransaction) {
            throw new IllegalStateException("a transaction is running; make all changes through its methods");
        }
    }

    /** Returns a column family's handle. Creating the family waits for free disk space, like any write. */
    final synchronized ColumnFamilyHandle familyForWriting(String family) throws RocksDBException {
        if (opened().families.find(family) == null) {
            change((db, options) -> findOrCreate(family), 0);
        }
        return findOrCreate(family);
    }

    private ColumnFamilyHandle findOrCreate(String family) throws RocksDBException {
        return opened().families.findOrCreate(db(), family);
    }

    /**
     * Writes a change to the database, retrying for a limited time if the disk is full. A retry is safe, because a
     * write that fails for lack of space changes nothing.
     */
    private synchronized void change(StateMachineDatabase.Change change, long bytes) {
        requireNoTransaction();
        for (int seconds = 0; ; seconds++) {
            StateMachineDatabase database = opened();
            try {
                database.write(change, bytes);
                return;
            } catch (RocksDBException e) {
                if (RocksDbErrorClassifier.isMisuse(e) && database.takesWrites()) {
                    throw failed(database.directory, e);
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
     * unless the call was made while applying a command. Views call this method, so it must not take the monitor.
     */
    private RuntimeException failed(Path directory, RocksDBException e) {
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

    private String explain(Path directory, RocksDBException e) {
        String cause = " (" + e.getMessage() + "). ";
        Optional<String> refusal =
                directory.equals(importDirectory) ? RocksDbImportCheck.explain(directory, e) : Optional.empty();
        if (refusal.isPresent()) {
            return refusal.get();
        }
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
     * A point-in-time view of the database's contents. It is backed by one RocksDB iterator for each column family,
     * which does not see later writes.
     */
    private final class Pin implements PinnedState {
        private final StateMachineDatabase database;
        private final RowWriter writer;
        private final Function<String, RowWriter> otherWriter;
        private final RocksIterator rows;
        private final Map<String, RocksIterator> others = new TreeMap<>();

        Pin(StateMachineDatabase database, RowWriter writer, Function<String, RowWriter> otherWriter) {
            this.database = database;
            this.writer = writer;
            this.otherWriter = otherWriter;
            database.families.handles.forEach((name, family) -> others.put(name, database.newFullScan(family)));
            rows = Objects.requireNonNull(others.remove(ColumnFamilies.DEFAULT));
        }

        @Override
        public synchronized void writeTo(OutputStream out) throws IOException {
            if (!pins.contains(this)) {
                throw new IOException("the pinned state of " + database.directory + " was closed");
            }
            try {
                database.families.requireAllKnown();
                DataOutputStream data = new DataOutputStream(new BufferedOutputStream(out));
                rows.seekToFirst();
                writer.write(rows, data);
                rows.status();
                for (Map.Entry<String, RocksIterator> other : others.entrySet()) {
                    RocksIterator family = other.getValue();
                    family.seekToFirst();
                    if (family.isValid()) {
                        otherWriter.apply(other.getKey()).write(family, data);
                    }
                    family.status();
                }
                data.flush();
            } catch (RocksDBException e) {
                throw new IOException(explain(database.directory, e), e);
            }
        }

        @Override
        public synchronized void close() {
            rows.close();
            others.values().forEach(RocksIterator::close);
            pins.remove(this);
        }
    }
}
