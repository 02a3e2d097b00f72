package dev.coracle.node.internal.storage;

import dev.coracle.node.KeptState;
import dev.coracle.node.LogStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.internal.base.NodeLogging;
import dev.coracle.node.internal.base.NodeMemoryQuotas;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.work.LogReadTask;
import dev.coracle.node.storage.TermIndex;
import dev.coracle.node.transport.ByteBudget;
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
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jctools.queues.atomic.SpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft core's view of the stored log. It knows the terms of all entries, and caches the newest entries in memory.
 * The {@link EntryReader} fetches older entries from disk while the event loop continues; they do not displace cached
 * entries. Used only by the node's event loop.
 *
 * <pre>
 *   compacted | on disk only            | on disk and in memory |  only in the core: not stored yet
 *             ^ firstIndex              ^ tail.firstIndex       ^ lastIndex + 1
 * </pre>
 */
public final class StoredLog implements Storage {
    /**
     * The capacity of the queue of disk reads for the {@link EntryReader}. When it is full, further reads wait in this
     * class.
     */
    public static final int FETCH_CAPACITY = 64;

    /** The approximate memory that an entry needs in addition to its encoded size. */
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    /**
     * The maximum number of cached entries, however small they are. The garbage collector copies cached entries
     * repeatedly, so its pauses grow with their number.
     */
    private static final int MAX_CACHED_ENTRIES = 8 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(NodeLogging.NAME);

    private final NodeSettings settings;
    private final LogStore store;
    private final SpscAtomicArrayQueue<LogReadTask> fetches;
    private final Runnable wakeReader;
    private final ByteBudget.Share cacheShare;
    private final LogReadMemoryTracker readMemory;

    private final HardState recoveredState;
    private final long storedCommit;
    private final boolean wasEmpty;
    private final @Nullable KeptState kept;

    /**
     * The index of the snapshot from which the node started. Entries up to this index may be corrupt, because the log
     * store does not have to verify them at startup. If reading them for a follower fails, the node sends a snapshot
     * instead of stopping.
     */
    private final long recoveredIndex;

    private SnapshotMetadata snapshot;
    private TermIndex terms;

    /** The cache of the newest entries. Entries before its first index are on disk only. */
    private MemoryStorage tail;

    private long tailBytes;

    /**
     * The size of this node's cached entries as last charged to the process-wide cache budget. It equals
     * {@link #tailBytes}, except while the cache is being modified.
     */
    private long chargedBytes;

    /** The size of the entries appended since the last call of {@link #evictUsed}. */
    private long newBytes;

    /**
     * The disk reads in progress, keyed by the id of the follower that needs the entries. A read for the state machine
     * has the key {@link RawNode#APPLY_THREAD}. Finished reads move to {@code fetched}, under the same keys.
     */
    private final Map<Long, LogReadTask> fetching = new LinkedHashMap<>();

    private final Map<Long, LogReadTask> fetched = new LinkedHashMap<>();
    private final ArrayDeque<LogReadTask> waiting = new ArrayDeque<>();

    /**
     * The reads that have failed temporarily since the last tick. They count as in progress ({@link #fetching}) until
     * the next tick retries them.
     */
    private final List<LogReadTask> postponed = new ArrayList<>();

    /**
     * The error message of the latest disk read that failed temporarily, or null. It is cleared when a read succeeds,
     * or when no read is in progress at a tick.
     */
    private @Nullable String readFailure;

    StoredLog(
            NodeSettings settings,
            LogStore store,
            LogStore.Recovered recovered,
            HardState hardState,
            @Nullable KeptState kept,
            SpscAtomicArrayQueue<LogReadTask> fetches,
            Runnable wakeReader,
            NodeMemoryQuotas quotas) {
        this.cacheShare = quotas.cache;
        this.readMemory = new LogReadMemoryTracker(settings, quotas);
        this.settings = settings;
        this.store = store;
        this.fetches = fetches;
        this.wakeReader = wakeReader;
        this.recoveredState = hardState;
        this.kept = kept;
        this.storedCommit = recovered.hardState().commit();
        this.snapshot = recovered.snapshot();
        this.recoveredIndex = snapshot.index();
        this.wasEmpty = recovered.hardState().isEmpty() && recoveredIndex == 0;
        this.terms = TermIndex.of(recovered.terms(), recovered.lastIndex());
        this.tail = emptyTailAfter(terms.lastIndex());
    }

    /** Creates an empty cache whose first entry will follow {@code index}. */
    private MemoryStorage emptyTailAfter(long index) {
        MemoryStorage empty = new MemoryStorage();
        if (index > 0) {
            empty.applySnapshot(Snapshot.of(new SnapshotMetadata(index, terms.term(index), snapshot.confState())));
        }
        return empty;
    }

    public LogReadMemoryTracker readMemory() {
        return readMemory;
    }

    public HardState recoveredState() {
        return recoveredState;
    }

    /**
     * Returns the commit index that was on disk at startup. {@link StartupLogRecovery} may have deduced a higher commit index
     * from the log; {@link #recoveredState} has that one.
     */
    public long storedCommit() {
        return storedCommit;
    }

    /**
     * Returns whether the stored log had neither a hard state nor a snapshot at startup. Callers cannot deduce this
     * from {@link #recoveredState}: for an empty log, that state may be initialized with a vote for the member that is
     * configured as the first leader.
     */
    public boolean wasEmpty() {
        return wasEmpty;
    }

    /** Returns the state from which the state machine resumes, or null if it starts from the snapshot. */
    public @Nullable KeptState kept() {
        return kept;
    }

    /** Returns the entry after which the state machine begins to apply the log. Meaningful only at startup. */
    public SnapshotMetadata initialApplied() {
        return kept == null ? snapshot : kept.applied();
    }

    public SnapshotMetadata snapshotMetadata() {
        return snapshot;
    }

    /**
     * Makes the entries that precede the startup snapshot, but are still on disk, available to lagging followers. Call
     * this once, after the Raft core has been created. If it were called earlier, the core would treat those entries as
     * not yet applied.
     */
    public void includeRetained() {
        List<EntryId> retained = store.retainedTerms(settings.group);
        if (retained.isEmpty() || retained.get(0).index() >= snapshot.index()) {
            return;
        }
        terms = TermIndex.of(retained, lastIndex());
        Check.that(terms.holds(snapshot.id()), "the retained entries do not lead to snapshot %d", snapshot.index());
        // Treat entry 1 as compacted even if it is on disk, so that a new member is sent a snapshot instead of
        // replaying the whole log. Operators rely on this when an old command can no longer be applied.
        terms.compact(1);
    }

    // ---- updates from the loop

    /**
     * Adds entries that the storage writer has written. They replace any existing entries from their first index on.
     */
    public void append(List<Entry> entries) {
        if (entries.isEmpty()) {
            return;
        }
        long first = entries.get(0).index();
        if (first < tail.firstIndex()) {
            tail = emptyTailAfter(first - 1);
            tailBytes = 0;
        }
        tailBytes -= size(inTail(first, tail.lastIndex() + 1));
        tail.append(entries);
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            tailBytes += size(entry);
            newBytes += size(entry);
            terms.append(entry.index(), entry.term());
        }
        // Evict only when the cache is an eighth over its limit, because each eviction copies the remaining entries.
        if (tailBytes > settings.logCacheBytes + settings.logCacheBytes / 8
                || tailLength() > MAX_CACHED_ENTRIES + MAX_CACHED_ENTRIES / 8) {
            evictOldest(settings.logCacheBytes, tail.lastIndex() - 1);
        }
        fitShare();
    }

    public boolean isFetching() {
        return !fetching.isEmpty();
    }

    public boolean hasCachedEntries() {
        return tailBytes > 0;
    }

    /**
     * Evicts the cached entries up to {@code index}. Evicts further entries if the cache exceeds this group's current
     * share of the process-wide cache budget.
     */
    public void shrinkCache(long index) {
        evictOldest(0, index);
        fitShare();
    }

    private void fitShare() {
        long limit = cacheShare.limit();
        if (tailBytes > limit) {
            evictOldest(limit - limit / 8, tail.lastIndex());
        }
        cacheShare.take(Math.max(0, tailBytes - chargedBytes));
        cacheShare.release(Math.max(0, chargedBytes - tailBytes));
        chargedBytes = tailBytes;
    }

    /** Discards all cached entries, because the node has stopped. */
    public void clear() {
        if (hasCachedEntries()) {
            tail = new MemoryStorage();
            tailBytes = 0;
        }
        fetched.clear();
    }

    /**
     * Returns whether enough entries have been appended since the last {@link #evictUsed} call to justify another one.
     * Eviction is costly, so it should not run after every append.
     */
    public boolean mayHoldUsedEntries() {
        return settings.usedLogCacheBytes < settings.logCacheBytes
                && tailBytes > settings.usedLogCacheBytes
                && newBytes > settings.usedLogCacheBytes / 2;
    }

    /**
     * Shrinks the cache by evicting entries up to {@code index}. Neither a follower nor the state machine needs those
     * entries any more, and evicting them early saves the garbage collector from copying them.
     */
    public void evictUsed(long index) {
        newBytes = 0;
        // Keep the last entry, because followers are likely to need it next.
        evictOldest(settings.usedLogCacheBytes, Math.min(index, tail.lastIndex() - 1));
        fitShare();
    }

    private void evictOldest(long keptBytes, long upTo) {
        List<Entry> evictable = inTail(tail.firstIndex(), Math.min(upTo, tail.lastIndex()) + 1);
        long excessEntries = tailLength() - MAX_CACHED_ENTRIES;
        int evicted = 0;
        while (evicted < evictable.size() && (tailBytes > keptBytes || evicted < excessEntries)) {
            tailBytes -= size(evictable.get(evicted++));
        }
        tail.compact(tail.firstIndex() - 1 + evicted);
    }

    private long tailLength() {
        return tail.lastIndex() - tail.firstIndex() + 1;
    }

    private static long size(Entry entry) {
        return (long) entry.encodedSize() + ENTRY_OVERHEAD_BYTES;
    }

    static long size(List<Entry> entries) {
        long bytes = 0;
        for (int i = 0; i < entries.size(); i++) {
            bytes += size(entries.get(i));
        }
        return bytes;
    }

    /** Replaces the whole log with a snapshot from the leader. */
    public void restore(SnapshotMetadata newSnapshot) {
        Check.that(newSnapshot.index() > snapshot.index(), "snapshot %d is not news", newSnapshot.index());
        snapshot = newSnapshot;
        terms = new TermIndex(newSnapshot.id());
        tail = emptyTailAfter(newSnapshot.index());
        tailBytes = 0;
        fitShare();
        fetched.clear();
    }

    /**
     * Records a snapshot that this node took, and returns true. Returns false instead if the log already has one that
     * is at least as new.
     */
    public boolean advanceSnapshot(SnapshotMetadata newSnapshot) {
        if (newSnapshot.index() <= snapshot.index()) {
            return false;
        }
        snapshot = newSnapshot;
        return true;
    }

    /**
     * Removes the entries up to {@code index} from the log, but keeps any that are being read from disk.
     *
     * @return the index up to which entries are now removed
     */
    public long compact(long index) {
        long upTo = index;
        for (LogReadTask read : fetching.values()) {
            if (!postponed.contains(read)) {
                upTo = Math.min(upTo, read.low - 1);
            }
        }
        if (upTo < firstIndex()) {
            return firstIndex() - 1;
        }
        terms.compact(upTo);
        if (upTo >= tail.firstIndex()) {
            tailBytes -= size(inTail(tail.firstIndex(), upTo + 1));
            tail.compact(upTo);
            fitShare();
        }
        return upTo;
    }

    // ---- reading entries from disk

    /**
     * Handles a finished disk read. The entries are stored until the Raft core asks for them again. If the read failed
     * temporarily, {@link #resumeReads} retries it later.
     *
     * @param core a callback that makes the Raft core ask for the entries again
     */
    public void onFetched(LogReadTask work, Consumer<EntryFetch> core) {
        while (!waiting.isEmpty() && fetches.offer(waiting.peekFirst())) {
            waiting.removeFirst();
            wakeReader.run();
        }
        if (work.temporaryFailure != null && readFailure == null) {
            LOG.warn("{}entries cannot be read (retrying on each tick): {}", settings.logPrefix, work.temporaryFailure);
        }
        readFailure = work.temporaryFailure;
        if (readFailure != null) {
            postponed.add(work);
            return;
        }
        if (!work.entries.isEmpty()) {
            fetched.put(work.fetch.to(), work);
        } else if (work.optional) {
            terms.compact(recoveredIndex);
        }
        end(work, core);
    }

    /** Lets the Raft core ask again for the entries whose reads have failed temporarily. Called at each tick. */
    public void resumeReads(Consumer<EntryFetch> core) {
        if (fetching.isEmpty()) {
            readFailure = null;
        }
        while (!postponed.isEmpty()) {
            end(postponed.remove(0), core);
        }
    }

    private void end(LogReadTask work, Consumer<EntryFetch> core) {
        fetching.remove(work.fetch.to());
        readMemory.onRead(work.fetch, work.maxSize, work.entries);
        core.accept(work.fetch);
    }

    /** Returns why entries cannot be read from disk at present, or null if they can. */
    public @Nullable String readFailure() {
        return readFailure;
    }

    /** Discards the entries that were read from disk for a follower which does not answer. */
    public void dropFetched(long follower) {
        fetched.remove(follower);
    }

    /** Discards the entries that were read from disk for followers, because this node no longer leads. */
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
            List<Entry> entries = tail.entries(low, high, readMemory.cachedBytes(fetch, maxSize));
            return readMemory.tryLend(fetch, entries) ? hit(entries) : null;
        }
        LogReadTask ready = fetched.get(fetch.to());
        if (ready != null) {
            if (isCurrent(ready) && ready.has(low)) {
                return take(ready, low, Math.min(high, ready.low + ready.entries.size()), maxSize);
            }
            fetched.remove(fetch.to());
        }
        long readBytes = readMemory.readBytes(fetch, maxSize);
        if (!fetching.containsKey(fetch.to()) && readMemory.tryRead(fetch, readBytes)) {
            LogReadTask work =
                    new LogReadTask(fetch, low, Math.min(high, tail.firstIndex()), readBytes, low <= recoveredIndex);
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

    /**
     * Tells whether entries that were read from disk are still in the log. By Raft's log matching property, it is
     * enough to check the last one.
     */
    private boolean isCurrent(LogReadTask ready) {
        long last = ready.low + ready.entries.size() - 1;
        return last <= lastIndex()
                && last >= terms.baseIndex()
                && terms.term(last)
                        == ready.entries.get(ready.entries.size() - 1).term();
    }

    private List<Entry> take(LogReadTask ready, long low, long high, long maxSize) {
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

    // ---- queries from the Raft core

    @Override
    public InitialState initialState() {
        return new InitialState(recoveredState, initialApplied().confState());
    }

    /**
     * {@inheritDoc} This method blocks on the disk if the entries are not cached. That is rare, because the Raft core
     * calls it only before an election, to look for configuration changes among unapplied entries that were stored
     * before startup.
     */
    @Override
    public List<Entry> entries(long low, long high, long maxSize) throws CompactedException, UnavailableException {
        if (low < firstIndex()) {
            throw CompactedException.INSTANCE;
        }
        if (low >= tail.firstIndex()) {
            return hit(tail.entries(low, high, maxSize));
        }
        settings.storageObserver.onCacheMiss();
        try {
            return EntryReader.read(settings, store, low, Math.min(high, tail.firstIndex()), maxSize);
        } catch (StorageException failed) {
            throw new IllegalStateException(failed.getMessage(), failed);
        }
    }

    /** Reads entries from {@code low} on with {@link LogStore#read}, on the calling thread and without the cache. */
    public List<Entry> readStored(long low, long maxSize) {
        try {
            return store.read(settings.group, low, lastIndex() + 1, maxSize);
        } catch (StorageException failed) {
            throw new IllegalStateException(failed.getMessage(), failed);
        }
    }

    private List<Entry> hit(List<Entry> entries) {
        settings.storageObserver.onCacheHit(entries.size());
        return entries;
    }

    /** Returns a view of the cached entries from {@code low} up to but excluding {@code high}. The range may be empty. */
    private List<Entry> inTail(long low, long high) {
        try {
            return low < high ? tail.entries(low, high, Long.MAX_VALUE) : List.of();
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
