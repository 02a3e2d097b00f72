package dev.coracle.node.storage;

import dev.coracle.node.Agent;
import dev.coracle.node.LogStore;
import dev.coracle.node.NodeConfig;
import dev.coracle.raft.Check;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.HardState;
import dev.coracle.raft.MemoryStorage;
import dev.coracle.raft.Snapshot;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.raft.Storage.CompactedException;
import dev.coracle.raft.Storage.UnavailableException;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory log for any number of Raft groups, for tests and for clusters that can tolerate losing all their data.
 * <b>Nothing survives a process restart.</b> A restarted member has forgotten its votes and acknowledgments, so it must
 * rejoin the cluster as a new member, either with a new ID or as a new incarnation of its old ID.
 *
 * <p>{@link #append} takes effect immediately, and {@link #sync} does nothing. After a node has stopped, a new node in
 * the same process can {@link #recover} from the same store.
 *
 * <p>When the store reaches its size limit, it refuses further entries like a full disk. Set the limit to well over
 * twice {@link NodeConfig.Builder#snapshotBytes}, because a node may keep that many bytes of entries both before and
 * after its latest snapshot. {@link #bytes} returns the current size.
 */
public final class MemoryLogStore implements LogStore {
    /**
     * The store reports that it is full when only {@code maxBytes / RESERVE_DIVISOR} bytes remain free. This reserve
     * leaves space for proposals that the node has already accepted.
     */
    private static final int RESERVE_DIVISOR = 4;

    private static final int MAX_ENTRY_BYTES = 16 << 20;

    /** The approximate memory that an entry needs in addition to its encoded size. */
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    /**
     * A contiguous range of log entries and their terms. The range starts at the beginning of the log, at the last
     * compaction point, or after a snapshot from the leader.
     */
    private static final class History {
        private final TermIndex terms;
        private final MemoryStorage entries = new MemoryStorage();

        History(SnapshotMetadata base) {
            terms = new TermIndex(base.id());
            entries.applySnapshot(Snapshot.of(base));
        }

        List<Entry> read(long low, long high, long maxSize) {
            if (low < entries.firstIndex() || low > entries.lastIndex()) {
                return List.of();
            }
            try {
                return entries.entries(low, Math.min(high, entries.lastIndex() + 1), maxSize);
            } catch (CompactedException | UnavailableException absent) {
                throw Check.fail("entry %d is not in memory", low);
            }
        }

        /** Returns the memory size of the entries from {@code index} on. */
        long bytesFrom(long index) {
            long bytes = 0;
            for (Entry entry : read(Math.max(index, entries.firstIndex()), Long.MAX_VALUE, Long.MAX_VALUE)) {
                bytes += size(entry);
            }
            return bytes;
        }
    }

    private static final class Log {
        private HardState state = HardState.EMPTY;
        private final TreeMap<Long, SnapshotMetadata> snapshots = new TreeMap<>();
        private History history = new History(SnapshotMetadata.EMPTY);

        /**
         * The entries that the log held before a leader's snapshot replaced them, or null. They are kept until the
         * commit index reaches that snapshot, because recovery restores them if the snapshot was never committed.
         */
        private @Nullable History replaced;
    }

    private final MemorySnapshotStore snapshotStore;
    private final long maxBytes;
    private final TreeMap<Long, Log> logs = new TreeMap<>();
    private final AtomicLong bytes = new AtomicLong();

    /**
     * Creates an empty store.
     *
     * @param snapshots the store that holds the data of this log's snapshots
     * @param maxBytes the maximum size of the entries of all groups together
     */
    public MemoryLogStore(MemorySnapshotStore snapshots, long maxBytes) {
        if (maxBytes < RESERVE_DIVISOR) {
            throw new IllegalArgumentException("maxBytes " + maxBytes + " must be at least " + RESERVE_DIVISOR);
        }
        this.snapshotStore = snapshots;
        this.maxBytes = maxBytes;
    }

    /** Returns the approximate size in bytes of the stored entries. Any thread may call this. */
    public long bytes() {
        return bytes.get();
    }

    private static long size(Entry entry) {
        return (long) entry.encodedSize() + ENTRY_OVERHEAD_BYTES;
    }

    private Log log(long group) {
        return logs.computeIfAbsent(group, absent -> new Log());
    }

    @Override
    public synchronized Recovered recover(long group) {
        Log log = log(group);
        undoUncommittedSnapshot(log);
        TermIndex terms = log.history.terms;
        SnapshotMetadata newest = SnapshotMetadata.EMPTY;
        for (SnapshotMetadata snapshot : log.snapshots.values()) {
            if (snapshot.index() <= log.state.commit()
                    && terms.holds(snapshot.id())
                    && snapshotStore.has(group, snapshot.id())) {
                newest = snapshot;
            }
        }
        Check.that(
                newest.index() >= terms.baseIndex(),
                "the log begins behind %d, and the newest snapshot is at %d",
                terms.baseIndex(),
                newest.index());
        return new Recovered(log.state, newest, terms.listBehind(newest.id()), terms.lastIndex());
    }

    @Override
    public synchronized List<EntryId> retainedTerms(long group) {
        return log(group).history.terms.toList();
    }

    @Override
    public synchronized List<Entry> read(long group, long low, long high, long maxSize) {
        return log(group).history.read(low, high, maxSize);
    }

    @Override
    public synchronized long lowestWithin(long group, long low, long high, long within) {
        List<Entry> entries = log(group).history.read(low, high, Long.MAX_VALUE);
        int from = entries.size();
        long left = within;
        while (from > 0 && left >= size(entries.get(from - 1))) {
            left -= size(entries.get(--from));
        }
        return low + from;
    }

    @Override
    public boolean makeRoom(long group, long more) {
        return bytes.get() + more <= maxBytes;
    }

    @Override
    public synchronized void append(long group, HardState hardState, List<Entry> entries) {
        for (int i = 0; i < entries.size(); i++) {
            LogStore.requireLength(entries.get(i), maxEntryBytes());
        }
        Log log = log(group);
        if (!entries.isEmpty()) {
            append(log, entries);
        }
        if (!hardState.isEmpty()) {
            log.state = hardState;
            if (log.replaced != null && hardState.commit() >= log.history.terms.baseIndex()) {
                bytes.addAndGet(-log.replaced.bytesFrom(0));
                log.replaced = null;
            }
        }
    }

    private void append(Log log, List<Entry> entries) {
        long first = entries.get(0).index();
        if (first <= log.history.terms.baseIndex()) {
            undoUncommittedSnapshot(log);
        }
        History history = log.history;
        history.terms.requireContinuation(entries);
        long more = -(first <= history.terms.lastIndex() ? history.bytesFrom(first) : 0);
        history.entries.append(entries);
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            history.terms.append(entry.index(), entry.term());
            more += size(entry);
        }
        bytes.addAndGet(more);
    }

    @Override
    public synchronized void appendSnapshot(long group, SnapshotMetadata snapshot) {
        Log log = log(group);
        undoUncommittedSnapshot(log);
        log.snapshots.put(snapshot.index(), snapshot);
        History history = log.history;
        if (snapshot.index() < history.terms.baseIndex() || history.terms.holds(snapshot.id())) {
            return;
        }
        log.history = new History(snapshot);
        if (snapshot.index() > log.state.commit()) {
            log.replaced = history;
        } else {
            bytes.addAndGet(-history.bytesFrom(0));
        }
    }

    /** Restores the entries that a leader's snapshot replaced, if the commit index never reached that snapshot. */
    private void undoUncommittedSnapshot(Log log) {
        if (log.replaced != null) {
            bytes.addAndGet(-log.history.bytesFrom(0));
            log.history = log.replaced;
            log.replaced = null;
        }
    }

    /** Does nothing, because appends to this store take effect at once. */
    @Override
    public void sync() {}

    /** Returns 16 MiB, or a quarter of the store's capacity if that is less. */
    @Override
    public int maxEntryBytes() {
        return (int) Math.min(MAX_ENTRY_BYTES, maxBytes / RESERVE_DIVISOR);
    }

    @Override
    public synchronized void release(long group, long index) {
        Log log = log(group);
        Long newest = log.snapshots.floorKey(log.state.commit());
        Check.that(
                newest != null && index <= newest,
                "released up to %d, and no committed snapshot at or above it is there",
                index);
        History history = log.history;
        if (index > history.terms.baseIndex()) {
            long before = history.bytesFrom(0);
            history.entries.compact(index);
            history.terms.compact(index);
            bytes.addAndGet(history.bytesFrom(0) - before);
        }
        log.snapshots.headMap(index, false).clear();
    }

    /** Tells whether less than three quarters of the store's capacity is in use. */
    @Override
    public boolean hasSpace() {
        return spareBytes() > 0;
    }

    @Override
    public long spareBytes() {
        return maxBytes - maxBytes / RESERVE_DIVISOR - bytes.get();
    }

    /** Returns 0, because this store never syncs. */
    @Override
    public long syncs() {
        return 0;
    }

    @Override
    public Agent housekeeping() {
        return Agent.idle("housekeeping");
    }

    /** Does nothing. The entries stay available until the store is garbage collected. */
    @Override
    public void close() {}
}
