package dev.coracle.wal.shared;

import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import dev.coracle.wal.WalLogStore;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The write-ahead log that all Raft groups on a host share. It packs the groups' records into the entries of a
 * {@link WalLogStore}. After any failure, it refuses all further writes. This class is not thread-safe, except for
 * {@link #hasFailed}, {@link #requireUsable} and {@link #abort}.
 */
final class SharedJournal {
    /**
     * The fixed term of the journal's own entries. It is unrelated to the terms of the Raft groups that share the
     * journal.
     */
    static final long TERM = 1;

    /**
     * The maximum size of a journal entry. Pending records are split into entries of this size, and a larger record
     * gets an entry of its own.
     */
    private static final int ENTRY_BYTES = 1 << 20;

    /**
     * An upper bound on the bytes that the underlying log adds for one journal entry's header and one snapshot record.
     */
    private static final int SLACK_BYTES = 512;

    private final WalLogStore wal;
    private final long walGroup;
    private final int entryBytes;

    /**
     * The journal entry that is being built from pending records. If it is not empty, it starts with the format
     * version, and disk space has already been reserved for it.
     */
    private final FieldWriter next = new FieldWriter();

    private long lastIndex;

    /**
     * The index of the last journal entry that has been synced. The commit index that is written to the journal never
     * exceeds this index. Otherwise, after a crash, the commit index could refer to an entry that was lost, and the log
     * would refuse to open.
     */
    private long syncedIndex;

    /**
     * The estimated heap size of the records that were written since the journal's last snapshot. Each record counts as
     * its size plus {@link JournalRecordCodec#HEAP_BYTES}.
     */
    private long weight;

    private volatile @Nullable StorageException failure;

    /**
     * The failure to report after an error such as {@code OutOfMemoryError} has interrupted a write. It is allocated in
     * advance, because the heap may be full at that point.
     */
    private final StorageException interrupted = new StorageException(
            "a write to the shared log was interrupted by an error, such as a full heap. Restart the host");

    SharedJournal(WalLogStore wal, long walGroup, long lastIndex, long weight) {
        this.wal = wal;
        this.walGroup = walGroup;
        this.entryBytes = Math.min(ENTRY_BYTES, wal.maxEntryBytes());
        this.lastIndex = lastIndex;
        this.syncedIndex = lastIndex;
        this.weight = weight;
    }

    int maxRecordBytes() {
        return wal.maxEntryBytes() - 1;
    }

    long weight() {
        return weight;
    }

    boolean hasFailed() {
        return failure != null;
    }

    void requireUsable() throws StorageException {
        StorageException first = failure;
        if (first != null) {
            throw first;
        }
    }

    boolean makeRoom(long bytes) throws StorageException {
        long total = next.size() + bytes;
        // The records may be split into several journal entries, so add overhead for each entry. Any two consecutive
        // entries together hold at least entryBytes, which bounds the number of entries.
        long needed = total + (total / entryBytes + 1) * SLACK_BYTES;
        try {
            return wal.makeRoom(walGroup, needed);
        } catch (StorageException e) {
            throw fail(e);
        }
    }

    void add(byte[] record) throws StorageException {
        begin(record.length);
        next.raw(record);
    }

    void add(long key, Entry entry) throws StorageException {
        begin(JournalRecordCodec.HEAD_BYTES + FieldWriter.sizeOf(entry));
        JournalRecordCodec.entry(next, key, entry);
    }

    void add(long key, HardState state) throws StorageException {
        begin(JournalRecordCodec.HEAD_BYTES + FieldWriter.STATE_BYTES);
        JournalRecordCodec.state(next, key, state);
    }

    /** Makes all records durable. */
    void sync() throws StorageException {
        flush();
        if (syncedIndex < lastIndex) {
            try {
                wal.sync();
            } catch (StorageException e) {
                throw fail(e);
            }
            syncedIndex = lastIndex;
        }
    }

    /**
     * Syncs all records, and returns the journal index at which to take the next snapshot of the journal. That index
     * covers all records so far, and is higher than the index of any earlier snapshot.
     */
    long cut() throws StorageException {
        begin(0);
        sync();
        return lastIndex;
    }

    /**
     * Records that a snapshot of the journal is complete, so that the journal entries up to {@code index} can be
     * deleted. The snapshot must cover those entries, and its file must already be durable.
     */
    void recordSummary(long index, long coveredWeight) throws StorageException {
        // Append the pending records first, so that the sync below makes them durable too.
        flush();
        try {
            wal.append(walGroup, new HardState(TERM, 0, syncedIndex), List.of());
            wal.appendSnapshot(walGroup, JournalSnapshotCodec.metadata(index));
            wal.syncCommit();
            wal.release(walGroup, index);
        } catch (StorageException e) {
            throw fail(e);
        }
        syncedIndex = lastIndex;
        weight -= coveredWeight;
    }

    /** Makes all records durable, unless the journal has failed, and closes the log. */
    void close() throws StorageException {
        try (WalLogStore closing = wal) {
            if (failure == null) {
                flush();
                closing.sync();
            }
        }
    }

    private void begin(int recordBytes) throws StorageException {
        if (next.size() + recordBytes > entryBytes) {
            flush();
        }
        if (next.size() == 0) {
            next.int8(JournalRecordCodec.VERSION);
        }
        weight += recordBytes + JournalRecordCodec.HEAP_BYTES;
    }

    /**
     * Appends the pending records as one journal entry. The underlying log syncs automatically if too many bytes would
     * be unsynced.
     */
    private void flush() throws StorageException {
        if (next.size() == 0) {
            return;
        }
        Entry entry = new Entry(TERM, ++lastIndex, EntryType.NORMAL, next.take());
        try {
            wal.append(walGroup, new HardState(TERM, 0, syncedIndex), List.of(entry));
        } catch (StorageException e) {
            throw fail(e);
        } catch (RuntimeException e) {
            abort();
            throw e;
        }
    }

    /** Refuses all further writes, because records may be missing or incomplete. */
    void abort() {
        if (failure == null) {
            failure = interrupted;
        }
    }

    /**
     * Marks the journal as failed, so that it refuses all further writes. Returns {@code cause} for the caller to
     * throw.
     */
    private StorageException fail(StorageException cause) {
        failure = cause;
        return cause;
    }
}
