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

/**
 * Stores the logs of many groups so that they share each sync. All records go to one journal and stay in memory, until
 * {@linkplain #housekeeping housekeeping} has moved them to the groups' files or into a summary (a snapshot of the
 * journal).
 *
 * <p>A {@link GroupStorageException} affects one group, and the others can continue. Any other {@link StorageException}
 * is a failure of the journal, and every later write throws it again.
 *
 * <p>A group exists once it has a record. Its key must not be reused after {@link #drop}. Committed entries cannot be
 * replaced, and a commit index must not exceed the group's last index.
 */
public final class SharedLogStore implements LogStore {
    /**
     * The number of dropped groups that triggers a housekeeping round, because only a round removes their entries from
     * the journal.
     */
    private static final int DROPS_PER_ROUND = 64;

    private final WalLogStore wal;
    private final Map<Long, GroupLog> groups;
    private final GroupReader reader;
    private final SharedHousekeeping housekeeping;
    private final SharedLogOptions options;

    /**
     * Guarded by this store's monitor, like the fields below. Invariant: whenever the monitor is free and the journal
     * has not failed, the groups hold exactly the records that were added to it. An {@link Error} can strike between
     * any two steps of a change, so it always fails the journal.
     */
    private final Journal journal;

    /** Whether a record was added since the last sync that {@link #sync} must make durable. */
    private boolean mustSync;

    /**
     * The size of the journal's records not yet covered by a summary, including heap overhead, when the current round
     * began.
     */
    private long roundWeight;

    /** The number of groups dropped since the current housekeeping round began. */
    private int drops;

    /**
     * Housekeeping's progress counter when {@link #makeRoom} last refused a write. It stops increasing if housekeeping
     * or the storage thread hangs.
     */
    private volatile long filedAtRefusal;

    private boolean closed;

    SharedLogStore(
            WalLogStore wal,
            Journal journal,
            Map<Long, GroupLog> groups,
            GroupReader reader,
            SharedHousekeeping housekeeping,
            SharedLogOptions options) {
        this.wal = wal;
        this.journal = journal;
        this.groups = groups;
        this.reader = reader;
        this.housekeeping = housekeeping;
        this.options = options;
    }

    /**
     * Opens or creates a shared log, and locks it until it is closed. A group with a damaged file does not prevent
     * opening; that group fails when it is recovered or read.
     *
     * @param disk the file system
     * @param directory the parent of the directories {@code log} and {@code groups}
     * @param snapshots returns the snapshot store for a group's key; this store only reads it, as group 0
     * @param options the thresholds
     * @param helpers the executor on which housekeeping writes several groups' files concurrently; its tasks block on
     *     the disk
     * @throws StorageException if the journal or the summary is in use, damaged or missing
     */
    public static SharedLogStore open(
            Disk disk,
            Path directory,
            LongFunction<SnapshotStore> snapshots,
            SharedLogOptions options,
            Executor helpers)
            throws StorageException {
        return new Opening(disk, directory, options).open(snapshots, helpers);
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
        GroupLog log;
        synchronized (this) {
            requireUsable();
            log = find(group);
            try {
                if (log.abandonReceived(housekeeping.round())) {
                    journal.add(JournalRecords.abandon(group));
                }
            } catch (Error e) {
                journal.abort();
                throw e;
            }
            // Sync first, because a replica assumes that everything it recovers is durable.
            syncAll();
        }
        return reader.recover(log);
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
     * <p>This store also refuses writes while the records not yet covered by a summary reach twice
     * {@link SharedLogOptions#summaryBytes}.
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
        byte[] record = JournalRecords.snapshot(group, snapshot);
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
     * Durably deletes a group's log, also if the group has failed. Housekeeping then deletes its directory.
     *
     * @throws StorageException also if the journal has no room for the record, which changes nothing
     */
    public synchronized void drop(long group) throws StorageException {
        requireUsable();
        if (!find(group).isDropped() && !journal.makeRoom(JournalRecords.HEAD_BYTES)) {
            throw new StorageException("the disk is full");
        }
        GroupLog log = groups.computeIfAbsent(group, key -> new GroupLog(key, housekeeping.round()));
        if (!log.isDropped()) {
            try {
                log.drop(housekeeping.round());
                journal.add(JournalRecords.drop(group));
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
        return journal.maxRecordBytes() - JournalRecords.HEAD_BYTES - FieldWriter.ENTRY_HEAD_BYTES;
    }

    /**
     * {@inheritDoc}
     *
     * <p>A release is not written to the journal. Opening infers it from a missing file that a snapshot covers.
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

    /** Returns the number of syncs of the journal. Those of housekeeping are not counted. */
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

    /** Does the storage thread's part of housekeeping: it begins a round, or records the round's summary. */
    private void advanceRound() throws StorageException {
        SharedHousekeeping.Phase phase = housekeeping.phase();
        try {
            if (phase == SharedHousekeeping.Phase.WRITTEN && journal.makeRoom(0)) {
                journal.recordSummary(housekeeping.round(), roundWeight);
                housekeeping.recorded();
            } else if (phase == SharedHousekeeping.Phase.IDLE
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
