package dev.coracle.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The tail of the log that storage has not yet confirmed as durable. It consists of the entries from {@link #offset}
 * on, and
 * possibly a snapshot that replaces all earlier entries. An entry is "in progress" once it has been passed to storage.
 *
 * <pre>
 *   durable ... | in progress   | not yet passed to storage |
 *               ^offset         ^offsetInProgress           ^end
 * </pre>
 *
 * <p>Storage may also contain entries at and after {@code offset}. Those are either in progress or about to be
 * overwritten.
 */
final class Unstable {
    private static final Entry[] NOTHING = {};

    private final Log log;

    /**
     * A received snapshot that is not yet durable, or null. If there is one, {@code offset >= snapshot.index() + 1}.
     */
    private @Nullable Snapshot snapshot;

    private boolean snapshotInProgress;

    /**
     * The entries that are not yet durable. The entry with log index i is at {@code array[start + i - offset]}.
     * Elements below {@code end} are never overwritten, because lists returned to callers are views of this array.
     */
    private Entry[] array = NOTHING;

    private int start;
    private int end;

    private long offset;

    /**
     * The index of the first entry that has not yet been passed to storage. Invariant:
     * {@code offset <= offsetInProgress <= offset + size()}.
     */
    private long offsetInProgress;

    Unstable(long offset, Log log) {
        this.offset = offset;
        this.offsetInProgress = offset;
        this.log = log;
    }

    long offset() {
        return offset;
    }

    long offsetInProgress() {
        return offsetInProgress;
    }

    int size() {
        return end - start;
    }

    long encodedSize() {
        return Entries.encodedSize(slice(offset, offset + size()));
    }

    @Nullable
    Snapshot snapshot() {
        return snapshot;
    }

    /**
     * Returns the index of the last entry that is not yet durable. If there is no such entry, returns the index of the
     * snapshot that is not yet durable, or -1 if there is none.
     */
    long lastIndexOrNone() {
        if (size() > 0) {
            return offset + size() - 1;
        }
        return snapshot == null ? -1 : snapshot.index();
    }

    /** Returns the term at {@code index}, or -1 if no unpersisted entry or snapshot has that index. */
    long termOrNone(long index) {
        if (index < offset) {
            return snapshot != null && snapshot.index() == index ? snapshot.term() : -1;
        }
        return index - offset < size() ? entry(index).term() : -1;
    }

    /** Returns the entries that have not yet been passed to storage. */
    List<Entry> nextEntries() {
        return slice(offsetInProgress, offset + size());
    }

    boolean hasNextEntries() {
        return offsetInProgress < offset + size();
    }

    /**
     * Returns the snapshot that must be persisted, or null if there is none or it has already been passed to storage.
     */
    @Nullable
    Snapshot nextSnapshot() {
        return snapshotInProgress ? null : snapshot;
    }

    /**
     * Records that all entries that are not yet durable, and any such snapshot, have been passed to storage for
     * writing.
     */
    void acceptInProgress() {
        offsetInProgress = offset + size();
        snapshotInProgress = snapshot != null;
    }

    /**
     * Handles storage's confirmation that all entries up to the given term and index are durable. The confirmation is
     * ignored if that entry has since been overwritten.
     *
     * <p>A pending snapshot must be confirmed no later than the entries that follow it, or the log would appear to end
     * before the commit index. This is guaranteed because storage responds in order, and a failed write stops the
     * server.
     */
    void stableTo(long term, long index) {
        long ours = termOrNone(index);
        if (ours == -1) {
            log.info("entry at index %d missing from unstable log; ignoring", index);
            return;
        }
        if (index < offset) {
            log.info("entry at index %d matched unstable snapshot; ignoring", index);
            return;
        }
        if (ours != term) {
            log.info(
                    "entry at (index,term)=(%d,%d) mismatched with entry at (%d,%d) in unstable log; ignoring",
                    index, term, index, ours);
            return;
        }
        start += (int) (index + 1 - offset);
        offset = index + 1;
        offsetInProgress = Math.max(offsetInProgress, offset);
        if (start == end) {
            array = NOTHING;
            start = 0;
            end = 0;
        }
    }

    /** Handles storage's confirmation that the snapshot with the given index is durable. */
    void stableSnapshotTo(long index) {
        if (snapshot != null && snapshot.index() == index) {
            snapshot = null;
            snapshotInProgress = false;
        }
    }

    /** Discards all entries that are not yet durable, and holds the given snapshot in their place. */
    void restore(Snapshot replacement) {
        offset = replacement.index() + 1;
        offsetInProgress = offset;
        array = NOTHING;
        start = 0;
        end = 0;
        snapshot = replacement;
        snapshotInProgress = false;
    }

    /** Appends entries, overwriting any existing entries from the first new entry's index on. */
    void truncateAndAppend(List<Entry> entries) {
        long from = entries.get(0).index();
        Check.that(from <= offset + size(), "unstable log would get a gap: from %d, end %d", from, offset + size());
        if (from == offset + size()) {
            append(entries, size());
        } else if (from <= offset) {
            log.info("replace the unstable entries from index %d", from);
            // The new entries overwrite all entries that are not yet durable, so start again with an empty array.
            array = NOTHING;
            start = 0;
            end = 0;
            append(entries, 0);
            offset = from;
            offsetInProgress = from;
        } else {
            log.info("truncate the unstable entries before index %d", from);
            int kept = (int) (from - offset);
            // Copy the array instead of overwriting its end, because lists returned earlier still refer to the entries
            // that are being replaced.
            array = copyOf(kept, kept + entries.size());
            start = 0;
            end = kept;
            append(entries, kept);
            offsetInProgress = Math.min(offsetInProgress, from);
        }
    }

    private void append(List<Entry> entries, int kept) {
        if (end + entries.size() > array.length) {
            int wanted = kept + entries.size();
            array = copyOf(kept, kept == 0 ? wanted : Math.max(2 * kept, wanted));
            start = 0;
            end = kept;
        }
        for (int i = 0; i < entries.size(); i++) {
            array[end++] = entries.get(i);
        }
    }

    private Entry[] copyOf(int count, int capacity) {
        Entry[] copy = new Entry[capacity];
        System.arraycopy(array, start, copy, 0, count);
        return copy;
    }

    private Entry entry(long index) {
        return array[start + (int) (index - offset)];
    }

    /** Returns an immutable view of the entries in [low, high). */
    List<Entry> slice(long low, long high) {
        Check.that(low <= high, "invalid unstable.slice %d > %d", low, high);
        Check.that(
                low >= offset && high <= offset + size(),
                "unstable.slice[%d,%d) out of bound [%d,%d]",
                low,
                high,
                offset,
                offset + size());
        if (low == high) {
            return List.of();
        }
        int first = start + (int) (low - offset);
        return new EntrySlice(array, first, first + (int) (high - low));
    }
}
