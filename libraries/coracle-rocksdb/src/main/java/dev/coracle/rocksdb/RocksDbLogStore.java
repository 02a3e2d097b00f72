package dev.coracle.rocksdb;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.node.Agent;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.FileDisk;
import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.TermIndex;
import dev.coracle.raft.Check;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;

/**
 * A {@link LogStore} that keeps the Raft logs of any number of groups in RocksDB. Appended data is buffered, and
 * {@link #sync} writes it as one atomic batch with one disk sync. A batch that would exceed
 * {@link RocksDbOptions#maxBatchBytes} is synced in several parts.
 *
 * <p>RocksDB verifies its own checksums. If synced data is corrupt, opening or reading fails with a
 * {@link StorageException} that says what to do. A truncated record at the very end of RocksDB's write-ahead log is
 * assumed not to have been synced, and is discarded. If a power failure leaves that last record at its full length but
 * with wrong content, opening fails.
 *
 * <p>After a write has failed, every later write throws the same exception.
 *
 * <p>If only the commit index of the hard state has changed, {@link #sync} writes it without waiting for the disk. The
 * commit index then survives a crash of the process, but perhaps not a crash of the machine. As an exception,
 * {@code sync} always waits for the disk while the log contains a snapshot that is not yet committed.
 */
public final class RocksDbLogStore implements LogStore {
    /**
     * An upper bound on the bytes that a log entry adds to a RocksDB write batch, apart from its data and context
     * fields.
     */
    private static final int OVERHEAD_BYTES = 128;

    private static final int SCRATCH_BYTES = 16 << 10;
    private static final String IDENTITY = "IDENTITY";

    private final Path directory;
    private final RocksDbOptions options;
    private final RaftLogDatabase database;
    private final FileDisk disk = new FileDisk();

    /**
     * An open handle on RocksDB's IDENTITY file, which is created with the database and never changes. The handle is
     * used to detect that the database's directory has been moved or deleted.
     */
    private final DiskFile identity;

    private final Map<Long, GroupLogState> groups = new ConcurrentHashMap<>();
    private final WriteBatch batch = new WriteBatch();
    private final AtomicLong syncs = new AtomicLong();
    private boolean mustSync;
    private boolean closed;
    private volatile long usableBytes;
    private volatile @Nullable StorageException failure;

    private RocksDbLogStore(Path directory, RocksDbOptions options, RaftLogDatabase database, DiskFile identity) {
        this.identity = identity;
        this.directory = directory;
        this.options = options;
        this.database = database;
    }

    /**
     * Opens a log with {@link RocksDbOptions#DEFAULTS}, or creates it if its directory is empty or missing.
     *
     * @throws StorageException if the log is in use or corrupt, or an I/O error occurs
     */
    public static RocksDbLogStore open(Path directory, SnapshotStore snapshots) throws StorageException {
        return open(directory, snapshots, RocksDbOptions.DEFAULTS);
    }

    /**
     * Opens a log, or creates it if its directory is empty or missing. The directory is locked until the log is closed.
     *
     * @param directory the database's directory, which must contain nothing else
     * @param snapshots the store of the snapshots that the log refers to
     * @param options the batch, buffer and cache sizes
     * @throws StorageException if the log is in use or corrupt, or an I/O error occurs
     */
    public static RocksDbLogStore open(Path directory, SnapshotStore snapshots, RocksDbOptions options)
            throws StorageException {
        RaftLogDatabase database = RaftLogDatabase.open(directory, options);
        RocksDbLogStore store = new RocksDbLogStore(directory, options, database, openIdentity(directory, database));
        boolean done = false;
        try {
            store.recover(snapshots);
            done = true;
            return store;
        } finally {
            if (!done) {
                store.closeNatives();
            }
        }
    }

    private static DiskFile openIdentity(Path directory, RaftLogDatabase database) throws StorageException {
        try {
            return new FileDisk().open(directory.resolve(IDENTITY), Disk.Mode.READ);
        } catch (IOException e) {
            database.close();
            throw new StorageException(
                    "cannot read " + directory.resolve(IDENTITY) + ": " + e
                            + ". Check the disk and the permissions, then restart the member",
                    e);
        }
    }

    private void recover(SnapshotStore snapshots) throws StorageException {
        for (GroupLogState group : new RocksDbLogRecovery(database, snapshots).groups()) {
            groups.put(group.id, group);
            changing(() -> resumeInterrupted(group));
        }
        write(true);
        measureSpace();
    }

    @Override
    public Recovered recover(long id) {
        GroupLogState group = groups.get(id);
        if (group == null) {
            SnapshotMetadata none = SnapshotMetadata.EMPTY;
            return new Recovered(HardState.EMPTY, none, List.of(none.id()), 0);
        }
        Recovered found = group.recovered;
        Check.that(found != null, "group %d was recovered before", id);
        group.recovered = null;
        return Objects.requireNonNull(found);
    }

    @Override
    public List<EntryId> retainedTerms(long id) {
        GroupLogState group = groups.get(id);
        return group == null ? List.of() : group.history.terms().toList();
    }

    // ---- reading

    @Override
    public List<Entry> read(long id, long low, long high, long maxSize) throws StorageException {
        GroupLogState group = groups.get(id);
        if (group == null) {
            return List.of();
        }
        long history = group.readableHistory;
        return database.iterate(
                LogKeyEncoder.entry(id, history, low),
                LogKeyEncoder.entry(id, history, high),
                iterator -> entries(iterator, low, maxSize));
    }

    private List<Entry> entries(RocksIterator iterator, long low, long maxSize) throws StorageException {
        List<Entry> found = new ArrayList<>();
        byte[] scratch = new byte[SCRATCH_BYTES];
        long size = 0;
        long next = low;
        for (iterator.seekToFirst(); iterator.isValid(); iterator.next()) {
            int length = iterator.value(scratch);
            if (length > scratch.length) {
                scratch = new byte[length];
                length = iterator.value(scratch);
            }
            Entry entry = decode(scratch, length);
            if (LogKeyEncoder.number(iterator.key(), 2) != next || entry.index() != next) {
                if (found.isEmpty()) {
                    // The first requested entry has been removed by log compaction, so return no entries.
                    break;
                }
                throw database.damaged("entry " + next + " is missing before entry " + entry.index());
            }
            if (!found.isEmpty() && size + entry.encodedSize() > maxSize) {
                break;
            }
            found.add(entry);
            size += entry.encodedSize();
            next++;
        }
        return found;
    }

    private Entry decode(byte[] bytes, int length) throws StorageException {
        try {
            return EtcdCodec.INSTANCE.entries().decode(bytes, 0, length);
        } catch (CodecException e) {
            throw database.damaged("an entry is invalid: " + e.getMessage());
        }
    }

    @Override
    public long lowestWithin(long id, long low, long high, long bytes) {
        GroupLogState group = groups.get(id);
        if (group == null) {
            return high;
        }
        long history = group.readableHistory;
        byte[] end = LogKeyEncoder.entry(id, history, high);
        long from = low;
        long to = high;
        try {
            while (from < to) {
                long middle = from + (to - from) / 2;
                if (database.approximateBytes(LogKeyEncoder.entry(id, history, middle), end) <= bytes) {
                    to = middle;
                } else {
                    from = middle + 1;
                }
            }
            return from;
        } catch (StorageException closed) {
            return high;
        }
    }

    // ---- writing

    /** An operation that adds to the pending batch. */
    private interface Change {
        void run() throws RocksDBException, StorageException;
    }

    private void changing(Change change) throws StorageException {
        requireUsable();
        try {
            change.run();
        } catch (RocksDBException e) {
            failure = database.failed("write to", e);
            throw failure;
        }
    }

    /**
     * {@inheritDoc}
     *
     * <p>If the pending batch would exceed {@link RocksDbOptions#maxBatchBytes}, it is synced first.
     */
    @Override
    public void append(long id, HardState hardState, List<Entry> entries) throws StorageException {
        for (int i = 0; i < entries.size(); i++) {
            LogStore.requireLength(entries.get(i), maxEntryBytes());
        }
        changing(() -> {
            GroupLogState group = group(id);
            if (!entries.isEmpty()) {
                append(group, entries);
            }
            if (!hardState.isEmpty()) {
                append(group, hardState);
            }
        });
    }

    private void append(GroupLogState group, List<Entry> entries) throws RocksDBException, StorageException {
        long first = entries.get(0).index();
        if (first <= group.history.terms().baseIndex()) {
            resumeInterrupted(group);
        }
        long history = group.history.number();
        TermIndex terms = group.history.terms();
        terms.requireContinuation(entries);
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            byte[] encoded = EtcdCodec.INSTANCE.entries().encode(entry);
            keepWithinBatch(encoded.length);
            if (entry.index() <= terms.lastIndex()) {
                batch.deleteRange(
                        LogKeyEncoder.entry(group.id, history, entry.index()),
                        LogKeyEncoder.entry(group.id, history, terms.lastIndex() + 1));
            }
            batch.put(LogKeyEncoder.entry(group.id, history, entry.index()), encoded);
            terms.append(entry.index(), entry.term());
            mustSync = true;
        }
    }

    private void append(GroupLogState group, HardState next) throws RocksDBException, StorageException {
        byte[] encoded = EtcdCodec.INSTANCE.hardStates().encode(next);
        keepWithinBatch(encoded.length);
        batch.put(LogKeyEncoder.state(group.id), encoded);
        // Sync if the term or vote has changed. Also sync while a snapshot from the leader is uncommitted, because the
        // snapshot takes effect only once a commit index that covers it is durable.
        mustSync |= next.term() != group.state.term()
                || next.vote() != group.state.vote()
                || group.durableCommit < group.snapshotIndex;
        group.state = next;
        if (group.interrupted != null && next.commit() >= group.history.terms().baseIndex()) {
            delete(group, group.interrupted);
            group.interrupted = null;
        }
    }

    @Override
    public void appendSnapshot(long id, SnapshotMetadata snapshot) throws StorageException {
        Check.that(snapshot.index() > 0, "a snapshot at index %d covers nothing", snapshot.index());
        changing(() -> {
            GroupLogState group = group(id);
            byte[] encoded = EtcdCodec.INSTANCE.snapshotMetadata().encode(snapshot);
            keepWithinBatch(encoded.length);
            batch.put(LogKeyEncoder.snapshot(id, snapshot.index()), encoded);
            mustSync = true;
            group.snapshotIndex = Math.max(group.snapshotIndex, snapshot.index());
            resumeInterrupted(group);
            TermIndex terms = group.history.terms();
            if (snapshot.index() >= terms.baseIndex() && !terms.holds(snapshot.id())) {
                replace(group, snapshot);
            }
        });
    }

    private void replace(GroupLogState group, SnapshotMetadata snapshot) throws RocksDBException {
        GroupLogState.History replaced = group.history;
        group.history = new GroupLogState.History(replaced.number() + 1, new TermIndex(snapshot.id()));
        putBase(group);
        if (snapshot.index() > group.state.commit()) {
            group.interrupted = replaced;
        } else {
            delete(group, replaced);
        }
    }

    /**
     * Rolls back the installation of a snapshot from the leader if that snapshot was never committed. The log entries
     * that the snapshot would have replaced become current again.
     */
    private void resumeInterrupted(GroupLogState group) throws RocksDBException {
        if (group.interrupted != null) {
            delete(group, group.history);
            group.history = group.interrupted;
            group.interrupted = null;
        }
    }

    private void delete(GroupLogState group, GroupLogState.History history) throws RocksDBException {
        batch.delete(LogKeyEncoder.history(group.id, history.number()));
        batch.deleteRange(
                LogKeyEncoder.entry(group.id, history.number(), 0),
                LogKeyEncoder.entry(group.id, history.number(), LogKeyEncoder.BEHIND_INDEXES));
    }

    /** Returns a group's state, creating it on the group's first write. */
    private GroupLogState group(long id) throws RocksDBException {
        GroupLogState group = groups.get(id);
        if (group == null) {
            GroupLogState.History empty = new GroupLogState.History(0, new TermIndex(SnapshotMetadata.EMPTY.id()));
            group = new GroupLogState(id, HardState.EMPTY, empty, 0);
            putBase(group);
            groups.put(id, group);
        }
        return group;
    }

    private void putBase(GroupLogState group) throws RocksDBException {
        TermIndex terms = group.history.terms();
        SnapshotMetadata base = new SnapshotMetadata(terms.baseIndex(), terms.term(terms.baseIndex()), ConfState.EMPTY);
        batch.put(
                LogKeyEncoder.history(group.id, group.history.number()),
                EtcdCodec.INSTANCE.snapshotMetadata().encode(base));
    }

    private void keepWithinBatch(int bytes) throws StorageException {
        if (batch.getDataSize() + bytes + OVERHEAD_BYTES > options.maxBatchBytes()) {
            write(true);
        }
    }

    @Override
    public void sync() throws StorageException {
        requireUsable();
        write(mustSync);
    }

    @Override
    public void syncCommit() throws StorageException {
        changing(() -> {
            for (GroupLogState group : groups.values()) {
                if (group.durableCommit < group.state.commit()) {
                    // Add the hard state to the batch even if it is unchanged, because RocksDB does not sync an empty
                    // batch.
                    batch.put(
                            LogKeyEncoder.state(group.id),
                            EtcdCodec.INSTANCE.hardStates().encode(group.state));
                    mustSync = true;
                }
            }
        });
        sync();
    }

    private void write(boolean sync) throws StorageException {
        if (batch.count() == 0) {
            return;
        }
        try {
            database.write(batch, sync);
            if (sync && !identity.isAt(directory.resolve(IDENTITY))) {
                // The database's directory has been moved or deleted. Fail, because RocksDB would keep writing to its
                // open files, which a restart could not find.
                throw gone();
            }
        } catch (StorageException e) {
            failure = e;
            throw e;
        }
        batch.clear();
        if (sync) {
            syncs.incrementAndGet();
            mustSync = false;
        }
        for (GroupLogState group : groups.values()) {
            group.written(sync);
        }
    }

    private StorageException gone() {
        return new StorageException(
                directory + " is gone, or another one has its name: somebody has removed, moved or replaced the log of"
                        + " this running node. It no longer acknowledges writes. If the directory was moved, put the"
                        + " same one back, never an older copy, and restart the member. If it is lost, do not touch"
                        + " any other member's directory; while a majority of the others is up, remove this node from"
                        + " its cluster and let it join again with an empty directory");
    }

    @Override
    public int maxEntryBytes() {
        return options.maxBatchBytes() - OVERHEAD_BYTES;
    }

    /**
     * {@inheritDoc} The entries are deleted with the next sync, and RocksDB frees their space at its next compaction.
     */
    @Override
    public void release(long id, long index) throws StorageException {
        changing(() -> {
            GroupLogState group = group(id);
            Check.that(
                    index <= Math.min(group.durableSnapshotIndex, group.durableCommit),
                    "released up to %d, but the durable snapshot is at %d and the durable commit at %d",
                    index,
                    group.durableSnapshotIndex,
                    group.durableCommit);
            TermIndex terms = group.history.terms();
            if (index > terms.baseIndex()) {
                terms.compact(index);
                putBase(group);
                long history = group.history.number();
                batch.deleteRange(LogKeyEncoder.entry(id, history, 0), LogKeyEncoder.entry(id, history, index + 1));
                batch.deleteRange(LogKeyEncoder.snapshot(id, 0), LogKeyEncoder.snapshot(id, index));
            }
        });
    }

    // ---- space

    /** {@inheritDoc} This store also requires enough free space to flush its two write buffers. */
    @Override
    public boolean makeRoom(long id, long bytes) throws StorageException {
        requireUsable();
        measureSpace();
        return usableBytes >= bytes + 2 * options.writeBufferBytes();
    }

    @Override
    public long usableBytes() {
        return usableBytes;
    }

    @Override
    public boolean hasSpace() {
        return failure == null && usableBytes >= options.lowSpaceBytes();
    }

    @Override
    public long spareBytes() {
        return hasSpace() ? usableBytes - options.lowSpaceBytes() : 0;
    }

    private void measureSpace() throws StorageException {
        try {
            usableBytes = disk.usableSpace(directory);
        } catch (NoSuchFileException e) {
            throw gone();
        } catch (IOException e) {
            throw new StorageException(
                    "cannot determine how much space is left for " + directory + ": " + e
                            + ". Check the disk, then restart the member",
                    e);
        }
    }

    @Override
    public long syncs() {
        return syncs.get();
    }

    /**
     * {@inheritDoc} RocksDB's own background threads maintain the files, so the returned background task only measures
     * the free disk space.
     */
    @Override
    public Agent housekeeping() {
        return new Agent() {
            @Override
            public int doWork(long nowNanos) {
                try {
                    measureSpace();
                } catch (StorageException e) {
                    usableBytes = 0;
                }
                return 0;
            }

            @Override
            public String name() {
                return "rocksdb-housekeeping";
            }

            @Override
            public void onWork(Runnable wakeUp) {}
        };
    }

    // ---- closing

    private void requireUsable() throws StorageException {
        StorageException first = failure;
        if (first != null) {
            throw first;
        }
        Check.that(!closed, "the log was closed");
    }

    /** Syncs all pending data, unless a write has failed before, and then closes the database and releases its lock. */
    @Override
    public void close() throws StorageException {
        if (closed) {
            return;
        }
        closed = true;
        try {
            if (failure == null) {
                write(true);
            }
        } finally {
            closeNatives();
        }
    }

    private void closeNatives() {
        batch.close();
        database.close();
        try {
            identity.close();
        } catch (IOException e) {
            // Ignore a failure to close the file. It was opened only for reading, so no data can be lost.
        }
    }
}
