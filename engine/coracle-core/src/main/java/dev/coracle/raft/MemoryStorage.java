package dev.coracle.raft;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory implementation of {@link Storage}, for tests, simulations, or use with a write-ahead log whose contents
 * fit in memory. Its size is unbounded, so call {@link #compact} regularly. This class is not thread-safe, and must be
 * used by the thread that drives the core.
 */
public final class MemoryStorage implements Storage {
    private HardState hardState = HardState.EMPTY;
    private Snapshot snapshot = Snapshot.EMPTY;

    /**
     * The term and index of the last compacted entry, which immediately precedes {@link #entries}. Both are 0 if
     * nothing has been compacted.
     */
    private EntryId compacted = new EntryId(0, 0);

    /**
     * The stored entries, starting at log index {@code compacted.index() + 1}. The first {@link #count} elements are in
     * use. They are never overwritten, because lists returned to callers are views of this array. Truncation and
     * compaction therefore allocate a new array.
     */
    private Entry[] entries = {};

    private int count;

    /** Creates an empty storage. */
    public MemoryStorage() {}

    /** Returns the hard state that was last set. */
    public HardState hardState() {
        return hardState;
    }

    /** Stores the given hard state. */
    public void setHardState(HardState hardState) {
        this.hardState = hardState;
    }

    /**
     * Replaces the whole log with a snapshot. A snapshot at index 0 only sets the initial configuration of a new
     * cluster.
     *
     * @return false, without any change, if the stored snapshot is at least as recent
     */
    public boolean applySnapshot(Snapshot newer) {
        if (snapshot.index() != 0 && snapshot.index() >= newer.index()) {
            return false;
        }
        snapshot = newer;
        compacted = newer.metadata().id();
        entries = new Entry[0];
        count = 0;
        return true;
    }

    /**
     * Creates and stores a snapshot. The entries that it covers remain until {@link #compact} is called.
     *
     * @param index the last index that the snapshot covers, which must be in the log
     * @param confState the configuration at {@code index}, or {@code null} to keep that of the previous snapshot
     * @param data the application's state
     * @return the snapshot, or {@code null}, without any change, if the stored snapshot is at least as recent
     */
    public @Nullable Snapshot createSnapshot(long index, @Nullable ConfState confState, Bytes data) {
        if (index <= snapshot.index()) {
            return null;
        }
        Check.that(index <= lastIndex(), "snapshot at %d is beyond the last index %d", index, lastIndex());
        Check.that(index >= compacted.index(), "snapshot at %d, compacted up to %d", index, compacted.index());
        ConfState state = confState == null ? snapshot.metadata().confState() : confState;
        snapshot = new Snapshot(new SnapshotMetadata(index, term(index), state), data);
        return snapshot;
    }

    /**
     * Discards the entries up to and including {@code index}, which must be in the log and should be covered by a
     * snapshot.
     *
     * @return false, without any change, if those entries have already been discarded
     */
    public boolean compact(long index) {
        if (index <= compacted.index()) {
            return false;
        }
        Check.that(index <= lastIndex(), "compacting up to %d is beyond the last index %d", index, lastIndex());
        EntryId newCompacted = new EntryId(term(index), index);
        int from = position(index + 1);
        count -= from;
        // Leave spare capacity, so that the next append does not copy the entries again.
        entries = Arrays.copyOfRange(entries, from, (int) Math.min(from + 2L * count, Integer.MAX_VALUE - 8));
        compacted = newCompacted;
        return true;
    }

    /**
     * Appends consecutive entries, replacing any existing entries from the first one's index on. Entries that have
     * already been compacted are skipped.
     */
    public void append(List<Entry> appended) {
        checkConsecutive(appended);
        int skipped = 0;
        while (skipped < appended.size() && appended.get(skipped).index() <= compacted.index()) {
            skipped++;
        }
        List<Entry> rest = appended.subList(skipped, appended.size());
        if (rest.isEmpty()) {
            return;
        }
        long first = rest.get(0).index();
        Check.that(first <= lastIndex() + 1, "missing log entry [last: %d, append at: %d]", lastIndex(), first);
        int kept = position(first);
        int newCount = kept + rest.size();
        if (kept < count || newCount > entries.length) {
            int capacity = (int) Math.min(Math.max(newCount, 2L * kept), Integer.MAX_VALUE - 8);
            Entry[] longer = new Entry[capacity];
            System.arraycopy(entries, 0, longer, 0, kept);
            entries = longer;
        }
        for (int i = 0; i < rest.size(); i++) {
            entries[kept + i] = rest.get(i);
        }
        count = newCount;
    }

    private static void checkConsecutive(List<Entry> appended) {
        for (int i = 1; i < appended.size(); i++) {
            long before = appended.get(i - 1).index();
            long index = appended.get(i).index();
            Check.that(index == before + 1, "entries to append are not consecutive: %d follows %d", index, before);
        }
    }

    @Override
    public InitialState initialState() {
        return new InitialState(hardState, snapshot.metadata().confState());
    }

    @Override
    public List<Entry> entries(long low, long high, long maxSize) throws CompactedException, UnavailableException {
        if (low <= compacted.index()) {
            throw CompactedException.INSTANCE;
        }
        Check.that(low <= high, "entries from %d up to %d are asked for", low, high);
        Check.that(high <= lastIndex() + 1, "entries' hi(%d) is out of bound lastindex(%d)", high, lastIndex());
        if (count == 0) {
            throw UnavailableException.INSTANCE;
        }
        return Entries.limit(new EntrySlice(entries, position(low), position(high)), maxSize);
    }

    @Override
    public long term(long index) {
        if (index < compacted.index()) {
            return COMPACTED;
        }
        if (index > lastIndex()) {
            return UNAVAILABLE;
        }
        return index == compacted.index() ? compacted.term() : entries[position(index)].term();
    }

    @Override
    public long lastIndex() {
        return compacted.index() + count;
    }

    @Override
    public long firstIndex() {
        return compacted.index() + 1;
    }

    @Override
    public @Nullable Snapshot snapshot() {
        return snapshot.isEmpty() ? null : snapshot;
    }

    private int position(long index) {
        return (int) (index - compacted.index() - 1);
    }
}
