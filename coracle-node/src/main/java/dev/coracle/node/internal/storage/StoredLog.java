package dev.coracle.node.internal.storage;

import dev.coracle.node.LogStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.TermIndex;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.work.FetchWork;
import dev.coracle.raft.Check;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryFetch;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.HardState;
import dev.coracle.raft.MemoryStorage;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Snapshot;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.raft.Storage;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jctools.queues.atomic.SpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * What the core reads of the log that is stored: the terms of all of it, and the entries at its end, which are kept in
 * memory up to a limit. Older ones are on the disk, and fetched by the {@link EntryReader} while the loop goes on; they
 * do not displace those at the end. The loop's alone.
 *
 * <pre>
 *   compacted | on disk only            | on disk and in memory |  the core's own: not stored yet
 *             ^ firstIndex              ^ tail.firstIndex       ^ lastIndex + 1
 * </pre>
 */
public final class StoredLog implements Storage {
    /** How many reads may be with the reader; more wait here. */
    public static final int FETCH_CAPACITY = 64;

    /** What an entry takes in memory beside its bytes, about. */
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    /**
     * However short they are: an entry that is kept lives long enough to be copied by the collector, again and again, and
     * each pause of the process grows with their number.
     */
    private static final int MAX_CACHED_ENTRIES = 8 << 10;

    private final NodeSettings settings;
    private final LogStore store;
    private final SpscAtomicArrayQueue<FetchWork> fetches;
    private final Runnable wakeReader;

    private final HardState recoveredState;
    private final long storedCommit;

    /** The index of the snapshot at the start. A store need not have verified the entries up to it. */
    private final long recoveredIndex;

    private SnapshotMetadata snapshot;
    private TermIndex terms;

    /** The entries at the end. Everything up to its first index is forgotten here, and on the disk only. */
    private MemoryStorage tail;

    private long tailBytes;

    /** The bytes appended since {@link #evictUsed}. */
    private long newBytes;

    /** For whom the reader is at work, or has been: by member, {@link RawNode#APPLY_THREAD} among them. */
    private final Map<Long, FetchWork> fetching = new LinkedHashMap<>();

    private final Map<Long, FetchWork> fetched = new LinkedHashMap<>();
    private final ArrayDeque<FetchWork> waiting = new ArrayDeque<>();

    StoredLog(
            NodeSettings settings,
            LogStore store,
            LogStore.Recovered recovered,
            HardState hardState,
            SpscAtomicArrayQueue<FetchWork> fetches,
            Runnable wakeReader) {
        this.settings = settings;
        this.store = store;
        this.fetches = fetches;
        this.wakeReader = wakeReader;
        this.recoveredState = hardState;
        this.storedCommit = recovered.hardState().commit();
        this.snapshot = recovered.snapshot();
        this.recoveredIndex = snapshot.index();
        this.terms = TermIndex.of(recovered.terms(), recovered.lastIndex());
        this.tail = emptyTailAfter(terms.lastIndex());
    }

    /** An empty tail. */
    private MemoryStorage emptyTailAfter(long index) {
        MemoryStorage empty = new MemoryStorage();
        if (index > 0) {
            empty.applySnapshot(Snapshot.of(new SnapshotMetadata(index, terms.term(index), snapshot.confState())));
        }
        return empty;
    }

    public HardState recoveredState() {
        return recoveredState;
    }

    /** The commit index that the disk had at the start; {@link Recovery} may have raised that of the recovered state. */
    public long storedCommit() {
        return storedCommit;
    }

    public SnapshotMetadata snapshotMetadata() {
        return snapshot;
    }

    /**
     * Lets the log begin with the entries before the recovered snapshot that the store still has. Called once, after the
     * core is built: that takes all before the first index for applied, and the rest for not applied.
     */
    public void includeRetained() {
        List<EntryId> retained = store.retainedTerms(settings.group);
        if (retained.isEmpty() || retained.get(0).index() >= snapshot.index()) {
            return;
        }
        terms = TermIndex.of(retained, lastIndex());
        Check.that(terms.holds(snapshot.id()), "the retained entries do not lead to snapshot %d", snapshot.index());
        // A new member gets the snapshot. Operators rely on that to be rid of a command that cannot be applied any
        // more.
        terms.compact(1);
    }

    // ---- what the loop tells

    /** Takes entries that are durable now, in place of all that were there from the first of them on. */
    public void append(List<Entry> entries) {
        if (entries.isEmpty()) {
            return;
        }
        long first = entries.get(0).index();
        if (first < tail.firstIndex()) {
            tail = emptyTailAfter(first - 1);
            tailBytes = 0;
        }
        for (long index = first; index <= tail.lastIndex(); index++) {
            tailBytes -= size(inTail(index, index + 1).get(0));
        }
        tail.append(entries);
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            tailBytes += size(entry);
            newBytes += size(entry);
            terms.append(entry.index(), entry.term());
        }
        // An eighth at a time, since forgetting copies what is kept.
        if (tailBytes > settings.logCacheBytes + settings.logCacheBytes / 8
                || tailLength() > MAX_CACHED_ENTRIES + MAX_CACHED_ENTRIES / 8) {
            evictOldest(settings.logCacheBytes, tail.lastIndex());
        }
    }

    /** Whether so much was appended that {@link #evictUsed} is worth its cost. */
    public boolean mayHoldUsedEntries() {
        return settings.usedLogCacheBytes < settings.logCacheBytes
                && tailBytes > settings.usedLogCacheBytes
                && newBytes > settings.usedLogCacheBytes / 2;
    }

    /** Drops most entries up to an index from memory, before the collector copies them. Nobody waits for these. */
    public void evictUsed(long index) {
        newBytes = 0;
        evictOldest(settings.usedLogCacheBytes, index);
    }

    private void evictOldest(long keptBytes, long upTo) {
        long index = tail.firstIndex() - 1;
        // At least the last one is kept: it is what followers will want next.
        while ((tailBytes > keptBytes || tail.lastIndex() - index > MAX_CACHED_ENTRIES)
                && index < Math.min(upTo, tail.lastIndex() - 1)) {
            index++;
            tailBytes -= size(inTail(index, index + 1).get(0));
        }
        tail.compact(index);
    }

    private long tailLength() {
        return tail.lastIndex() - tail.firstIndex() + 1;
    }

    private static long size(Entry entry) {
        return (long) entry.encodedSize() + ENTRY_OVERHEAD_BYTES;
    }

    /** Replaces everything by a leader's snapshot. */
    public void restore(SnapshotMetadata newSnapshot) {
        Check.that(newSnapshot.index() > snapshot.index(), "snapshot %d is not news", newSnapshot.index());
        snapshot = newSnapshot;
        terms = new TermIndex(newSnapshot.id());
        tail = emptyTailAfter(newSnapshot.index());
        tailBytes = 0;
        fetched.clear();
    }

    /** Notes a snapshot of this node, unless a newer one is there. Returns whether it is the newest. */
    public boolean advanceSnapshot(SnapshotMetadata newSnapshot) {
        if (newSnapshot.index() <= snapshot.index()) {
            return false;
        }
        snapshot = newSnapshot;
        return true;
    }

    /**
     * Forgets entries up to an index or before: what is being fetched stays.
     *
     * @return up to where they are forgotten
     */
    public long compact(long index) {
        long upTo = index;
        for (FetchWork read : fetching.values()) {
            upTo = Math.min(upTo, read.low - 1);
        }
        if (upTo < firstIndex()) {
            return firstIndex() - 1;
        }
        terms.compact(upTo);
        if (upTo >= tail.firstIndex()) {
            for (long each = tail.firstIndex(); each <= upTo; each++) {
                tailBytes -= size(inTail(each, each + 1).get(0));
            }
            tail.compact(upTo);
        }
        return upTo;
    }

    // ---- fetching

    /** The reader has entries. What they were for is to be told to the core. */
    public EntryFetch onFetched(FetchWork work) {
        fetching.remove(work.fetch.to());
        if (!work.entries.isEmpty()) {
            fetched.put(work.fetch.to(), work);
        } else if (work.optional) {
            terms.compact(recoveredIndex);
        }
        while (!waiting.isEmpty() && fetches.offer(waiting.peekFirst())) {
            waiting.removeFirst();
            wakeReader.run();
        }
        return work.fetch;
    }

    /** The node does not lead any more: nobody is sent anything. */
    public void dropFetchedForFollowers() {
        Iterator<Long> receivers = fetched.keySet().iterator();
        while (receivers.hasNext()) {
            if (receivers.next() != RawNode.APPLY_THREAD) {
                receivers.remove();
            }
        }
    }

    @Override
    public @Nullable List<Entry> entries(long low, long high, long maxSize, EntryFetch fetch)
            throws CompactedException, UnavailableException {
        if (low < firstIndex()) {
            throw CompactedException.INSTANCE;
        }
        if (low >= tail.firstIndex()) {
            return cached(low, high, maxSize);
        }
        FetchWork ready = fetched.get(fetch.to());
        if (ready != null) {
            if (isCurrent(ready) && ready.has(low)) {
                return take(ready, low, Math.min(high, ready.low + ready.entries.size()), maxSize);
            }
            fetched.remove(fetch.to());
        }
        if (!fetching.containsKey(fetch.to())) {
            FetchWork work =
                    new FetchWork(fetch, low, Math.min(high, tail.firstIndex()), maxSize, low <= recoveredIndex);
            fetching.put(fetch.to(), work);
            settings.storageObserver.onCacheMiss();
            if (fetches.offer(work)) {
                wakeReader.run();
            } else {
                waiting.addLast(work);
            }
        }
        return null;
    }

    /** Whether what was read is still the log: the log that has its last entry has all of it. */
    private boolean isCurrent(FetchWork ready) {
        long last = ready.low + ready.entries.size() - 1;
        return last <= lastIndex()
                && last >= terms.baseIndex()
                && terms.term(last)
                        == ready.entries.get(ready.entries.size() - 1).term();
    }

    private List<Entry> take(FetchWork ready, long low, long high, long maxSize) {
        List<Entry> all = ready.entries;
        int from = (int) (low - ready.low);
        int to = from;
        long size = 0;
        while (to < high - ready.low && (to == from || size + all.get(to).encodedSize() <= maxSize)) {
            size += all.get(to).encodedSize();
            to++;
        }
        if (to == all.size()) {
            fetched.remove(ready.fetch.to());
        }
        return all.subList(from, to);
    }

    // ---- what the core asks

    @Override
    public InitialState initialState() {
        return new InitialState(recoveredState, snapshot.confState());
    }

    /** {@inheritDoc} Waits for the disk where the entries are not in memory; the core does so before elections only. */
    @Override
    public List<Entry> entries(long low, long high, long maxSize) throws CompactedException, UnavailableException {
        if (low < firstIndex()) {
            throw CompactedException.INSTANCE;
        }
        if (low >= tail.firstIndex()) {
            return cached(low, high, maxSize);
        }
        settings.storageObserver.onCacheMiss();
        try {
            return EntryReader.read(settings, store, low, Math.min(high, tail.firstIndex()), maxSize);
        } catch (StorageException failed) {
            throw new IllegalStateException(failed.getMessage(), failed);
        }
    }

    private List<Entry> cached(long low, long high, long maxSize) throws CompactedException, UnavailableException {
        List<Entry> entries = tail.entries(low, high, maxSize);
        settings.storageObserver.onCacheHit(entries.size());
        return entries;
    }

    private List<Entry> inTail(long low, long high) {
        try {
            return tail.entries(low, high, 0);
        } catch (CompactedException | UnavailableException absent) {
            throw Check.fail("entry %d is not in memory, where entries begin at %d", low, tail.firstIndex());
        }
    }

    @Override
    public long term(long index) {
        if (index < terms.baseIndex()) {
            return COMPACTED;
        }
        return index > terms.lastIndex() ? UNAVAILABLE : terms.term(index);
    }

    @Override
    public long lastIndex() {
        return terms.lastIndex();
    }

    @Override
    public long firstIndex() {
        return terms.baseIndex() + 1;
    }

    @Override
    public @Nullable Snapshot snapshot() {
        return snapshot.index() == 0 ? null : Snapshot.of(snapshot);
    }
}
