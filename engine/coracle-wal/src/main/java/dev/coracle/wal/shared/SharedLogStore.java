package dev.coracle.wal.shared;

import dev.coracle.node.Agent;
import dev.coracle.node.Disk;
import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Check;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.WalLogStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Stores the logs of many Raft groups in one write-ahead log, the journal, so that a single sync serves all of them.
 * Records are also kept in memory until {@linkplain #housekeeping background compaction} has moved them to each group's
 * own files or into a snapshot of the journal.
 *
 * <p>A {@link GroupStorageException} affects only one group, and the others can continue. Any other
 * {@link StorageException} is a failure of the journal, and every later write throws it again.
 *
 * <p>A group is created by its first write. Its key must not be reused after {@link #drop}. Committed entries cannot be
 * replaced, and a commit index must not exceed the group's last index.
 */
public final class SharedLogStore implements LogStore {
    /**
     * The number of dropped groups that triggers a compaction of the journal. Only a compaction removes a dropped
     * group's entries from the journal.
     */
    private static final int DROPS_PER_ROUND = 64;

    private final WalLogStore wal;
    private final Map<Long, GroupLog> groups;
    private final GroupLogReader reader;
    private final JournalCompactor housekeeping;
    private final SharedLogOptions options;

    /**
     * The write-ahead log that all groups share. This field and those below are guarded by this store's monitor.
     *
     * <p>The groups' in-memory logs must always match the records added to the journal. An {@link Error} in the middle
     * of a change could break that invariant, so any {@code Error} marks the journal as failed.
     */
    private final SharedJournal journal;

    /** Whether the journal has an unsynced record that {@link #sync} must make durable. */
    private boolean mustSync;

    /** The estimated heap size of the journal records that the compaction in progress will remove from memory. */
    private long roundWeight;

    /** The number of groups dropped since the last journal compaction began. */
    private int drops;

    /**
     * The number of file writes that background compaction had completed when {@link #makeRoom} last refused a write. A
     * higher number at the next refusal shows that compaction is making progress, rather than hanging.
     */
    private volatile long filedAtRefusal;

    private boolean closed;

    SharedLogStore(
            WalLogStore wal,
            SharedJournal journal,
            Map<Long, GroupLog> groups,
            GroupLogReader reader,
            JournalCompactor housekeeping,
            SharedLogOptions options) {
        this.wal = wal;
        this.journal = journal;
        this.groups = groups;
        this.reader = reader;
        this.housekeeping = housekeeping;
        this.options = options;
    }

    /**
     * Opens or creates a shared log, and locks it until it is closed. A damaged file of one group does not prevent
     * opening. That group fails later, when it is recovered or read.
     *
     * @param disk the file system
     * @param directory the parent of the directories {@code log} and {@code groups}
     * @param snapshots returns the snapshot store for a group's key. The shared log only reads from it, and always
     *     passes group ID 0
     * @param options the size thresholds
     * @param helpers the executor for writing several groups' files concurrently; its tasks block on the disk
     * @throws StorageException if the journal or its snapshot is in use, damaged or missing
     */
    public static SharedLogStore open(
            Disk disk,
            Path directory,
            LongFunction<SnapshotStore> snapshots,
            SharedLogOptions options,
            Executor helpers)
            throws StorageException {
        return new SharedLogOpener(disk, directory, options).open(snapshots, helpers);
    }

    /** Returns the sorted keys of the groups that have records and are not dropped, including failed groups. */
    public List<Long> groups() {
        return groups.values().stream()
                .filter(group -> !group.isDropped())
                .map(GroupLog::key)
                .sorted()
                .toList();
    }

    SnapshotMetadata verify(long group) throws GroupStorageException {
        return reader.verify(find(group));
    }

    HostStorage.Extent extent(long group) {
        return find(group).extent();
    }

    /**
     * Syncs a group's log and returns its current contents. May be called repeatedly from any thread, while no replica
     * of the group is writing. A failed group becomes usable again if its files are now intact.
     *
     * @throws GroupStorageException if a file or snapshot that the group needs is missing or damaged
     * @throws StorageException if the journal fails
     */
    public Recovered recoverGroup(long group) throws StorageException {
        return recoverGroup(group, null);
    }

    /** Recovers a group's log like {@link #recoverGroup(long)}, without reading the snapshot {@code trusted}. */
    Recovered recoverGroup(long group, @Nullable EntryId trusted) throws StorageException {
        GroupLog log;
        synchronized (this) {
            requireUsable();
            log = find(group);
            try {
                if (log.abandonReceived(housekeeping.round())) {
                    journal.add(JournalRecordCodec.abandon(group));
                }
            } catch (Error e) {
                journal.abort();
                throw e;
            }
            // Sync first, because a replica assumes that everything it recovers is durable.
            syncAll();
        }
        return reader.recover(log, trusted);
    }

    /**
     * Recovers a group's log with {@link #recoverGroup}.
     *
     * @throws IllegalStateException if recovery fails; the cause is the {@link StorageException}, which this method
     *     cannot declare
     */
    @Override
    public Recovered recover(long group) {
        try {
            return recoverGroup(group);
        } catch (StorageException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    @Override
    public List<EntryId> retainedTerms(long group) {
        return find(group).terms();
    }

    @Override
    public List<Entry> read(long group, long low, long high, long maxSize) throws StorageException {
        return reader.read(find(group), low, high, maxSize);
    }

    @Override
    public long lowestWithin(long group, long low, long high, long bytes) {
        return find(group).lowestWithin(low, high, bytes);
    }

    /**
     * {@inheritDoc}
     *
     * <p>This store also refuses writes if journal compaction has fallen behind, that is, if the uncompacted records
     * have reached twice {@link SharedLogOptions#summaryBytes}.
     */
    @Override
    public synchronized boolean makeRoom(long group, long bytes) throws StorageException {
        requireUsable();
        find(group).requireUsable();
        advanceRound();
        if (journal.weight() / 2 >= options.summaryBytes()) {
            filedAtRefusal = housekeeping.filedGroups();
            return false;
        }
        return journal.makeRoom(bytes);
    }

    @Override
    public long progressTowardsRoom() {
        return filedAtRefusal;
    }

    @Override
    public synchronized void append(long group, HardState hardState, List<Entry> entries) throws StorageException {
        requireUsable();
        for (Entry entry : entries) {
            LogStore.requireLength(entry, maxEntryBytes());
        }
        if (entries.isEmpty() && hardState.isEmpty()) {
            return;
        }
        try {
            mustSync |= findForWriting(group).append(housekeeping.round(), hardState, entries);
            for (Entry entry : entries) {
                journal.add(group, entry);
            }
            if (!hardState.isEmpty()) {
                journal.add(group, hardState);
            }
        } catch (Error e) {
            journal.abort();
            throw e;
        }
    }

    @Override
    public synchronized void appendSnapshot(long group, SnapshotMetadata snapshot) throws StorageException {
        requireUsable();
        byte[] record = JournalRecordCodec.snapshot(group, snapshot);
        if (record.length > journal.maxRecordBytes()) {
            throw new IllegalArgumentException("the record of snapshot " + snapshot.index() + " has " + record.length
                    + " bytes and must not exceed " + journal.maxRecordBytes());
        }
        try {
            if (findForWriting(group).appendSnapshot(housekeeping.round(), snapshot)) {
                journal.add(record);
                mustSync = true;
            }
        } catch (Error e) {
            journal.abort();
            throw e;
        }
    }

    /**
     * Durably deletes a group's log, even if the group has failed. The group's directory is deleted later, in the
     * background.
     *
     * @throws StorageException if the journal fails, or if the disk is too full to record the deletion, in which case
     *     nothing changes
     */
    public synchronized void drop(long group) throws StorageException {
        requireUsable();
        if (!find(group).isDropped() && !journal.makeRoom(JournalRecordCodec.HEAD_BYTES)) {
            throw new StorageException("the disk is full");
        }
        GroupLog log = groups.computeIfAbsent(group, key -> new GroupLog(key, housekeeping.round()));
        if (!log.isDropped()) {
            try {
                log.drop(housekeeping.round());
                journal.add(JournalRecordCodec.drop(group));
                syncAll();
                log.markDurable();
                housekeeping.tidy(log);
            } catch (Error e) {
                journal.abort();
                throw e;
            }
            drops++;
        }
    }

    @Override
    public synchronized void sync() throws StorageException {
        requireUsable();
        advanceRound();
        if (mustSync) {
            syncAll();
        }
    }

    @Override
    public synchronized void syncCommit() throws StorageException {
        mustSync = true;
        sync();
    }

    @Override
    public int maxEntryBytes() {
        return journal.maxRecordBytes() - JournalRecordCodec.HEAD_BYTES - FieldWriter.ENTRY_HEAD_BYTES;
    }

    /**
     * {@inheritDoc}
     *
     * <p>This store does not record the deletion in its journal, so at the next start the journal may list an entry
     * file that no longer exists. If a snapshot covers the file's entries, recovery assumes that they were deleted on
     * purpose, and does not report the file as lost.
     */
    @Override
    public synchronized void release(long group, long index) throws StorageException {
        requireUsable();
        try {
            GroupLog log = find(group);
            if (log.release(housekeeping.round(), index)) {
                housekeeping.tidy(log);
            }
        } catch (Error e) {
            journal.abort();
            throw e;
        }
        advanceRound();
    }

    @Override
    public boolean hasSpace() {
        return !journal.hasFailed() && wal.hasSpace();
    }

    @Override
    public long spareBytes() {
        return journal.hasFailed() ? 0 : wal.spareBytes();
    }

    @Override
    public long usableBytes() {
        return wal.usableBytes();
    }

    /**
     * Returns the number of times that the journal was synced. Syncs of the groups' own files by background compaction
     * are not counted.
     */
    @Override
    public long syncs() {
        return wal.syncs();
    }

    @Override
    public Agent housekeeping() {
        return housekeeping;
    }

    /** Makes everything durable, unless the journal has failed, and releases the lock. */
    @Override
    public void close() throws StorageException {
        housekeeping.close();
        synchronized (this) {
            if (!closed) {
                closed = true;
                journal.close();
            }
        }
    }

    /**
     * Performs the steps of journal compaction that must run on the storage thread. It starts a compaction if one is
     * due, or records in the journal that the compaction's snapshot has been written.
     */
    private void advanceRound() throws StorageException {
        JournalCompactor.Phase phase = housekeeping.phase();
        try {
            if (phase == JournalCompactor.Phase.WRITTEN && journal.makeRoom(0)) {
                journal.recordSummary(housekeeping.round(), roundWeight);
                housekeeping.recorded();
            } else if (phase == JournalCompactor.Phase.IDLE
                    && (journal.weight() >= options.summaryBytes() || drops >= DROPS_PER_ROUND)
                    && journal.makeRoom(0)) {
                long index = journal.cut();
                roundWeight = journal.weight();
                drops = 0;
                housekeeping.begin(index);
            }
        } catch (Error e) {
            journal.abort();
            throw e;
        }
    }

    private void syncAll() throws StorageException {
        try {
            journal.sync();
        } catch (Error e) {
            journal.abort();
            throw e;
        }
        mustSync = false;
    }

    /** Returns a group's log, or a temporary empty log if the group does not exist. */
    private GroupLog find(long group) {
        GroupLog log = groups.get(group);
        return log == null ? new GroupLog(group, housekeeping.round()) : log;
    }

    private GroupLog findForWriting(long group) throws GroupStorageException {
        GroupLog log = groups.computeIfAbsent(group, key -> new GroupLog(key, housekeeping.round()));
        log.requireUsable();
        return log;
    }

    private void requireUsable() throws StorageException {
        journal.requireUsable();
        Check.that(!closed, "the log was closed");
    }
}
