package dev.coracle.store.internal.model;

import com.google.protobuf.ByteString;
import dev.coracle.Heap;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Span;
import java.util.List;
import java.util.Objects;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The retained revisions of the store, each with its keys and events. Instances are effectively immutable. Successive
 * instances share one table, but an append writes only to a slot that no earlier instance reads.
 *
 * <p>Only a few revisions keep their tree of keys and values, because keeping every tree would burden the garbage
 * collector. The trees of the other revisions are rebuilt from the events on demand. Some of the rebuilt trees are
 * cached, so that this work is not repeated.
 */
public final class RevisionHistory {
    /**
     * The fixed number of bytes that each event counts toward the history's size limit, in addition to its data. The
     * limit decides which revisions are dropped, so all members must use the same value.
     */
    private static final int EVENT_OVERHEAD_BYTES = 600;

    /**
     * The interval at which the history permanently stores a revision's tree of keys and values, in bytes as counted
     * toward its size limit. It also bounds what a {@link KeyTreeVersion} retains of other versions.
     */
    private static final long BYTES_PER_KEPT_TREE = 3 << 20;

    /**
     * The number of events between two cached key trees. A read of an old revision rebuilds that revision's tree by
     * replaying events, and caches an intermediate tree at this interval.
     */
    static final int EVENTS_PER_DERIVED_TREE = 32;

    /** The revisions, which may start before the oldest one. The table always has the keys of its first revision. */
    private final RevisionTable table;

    /**
     * The heap usage of the events of the table's first revision. It is kept separately because these events, unlike
     * later ones, do not hold the keys' previous values.
     */
    private final HeapFootprint first;

    private final long oldest;
    private final long newest;
    private final boolean compacted;

    private final Keyspace newestKeys;

    private RevisionHistory(
            RevisionTable table,
            HeapFootprint first,
            long oldest,
            long newest,
            boolean compacted,
            Keyspace newestKeys) {
        this.table = table;
        this.first = first;
        this.oldest = oldest;
        this.newest = newest;
        this.compacted = compacted;
        this.newestKeys = newestKeys;
    }

    /** Returns a history with a single revision. The events must not include the entries that they replaced. */
    public static RevisionHistory of(long revision, boolean compacted, Keyspace keys, List<Event> events) {
        RevisionTable table = RevisionTable.startingAt(revision).set(revision, events, 0, HeapFootprint.NONE);
        table.keep(revision, keys);
        return new RevisionHistory(table, footprintOf(events), revision, revision, compacted, keys);
    }

    private static HeapFootprint footprintOf(List<Event> events) {
        return events.stream().map(HeapFootprint::ofEvent).reduce(HeapFootprint.NONE, HeapFootprint::plus);
    }

    public long oldest() {
        return oldest;
    }

    public long newest() {
        return newest;
    }

    /** Returns the revision of the last compaction, or 0 if there has been none. */
    public long compacted() {
        return compacted ? oldest : 0;
    }

    /**
     * Returns the history's size in bytes, as counted against its size limit. The oldest revision is not counted,
     * because the history must always keep at least one revision.
     */
    public long bytes() {
        return bytesAfter(oldest);
    }

    /** Returns the history's heap usage, excluding the current keys. */
    public HeapFootprint footprint() {
        return first.plus(after(table.first()));
    }

    /** Returns the part of {@link #footprint} that a compaction could free immediately. */
    public HeapFootprint compactable() {
        return after(oldest);
    }

    /**
     * Returns the target revision for a compaction: the lowest revision whose successors together use at most
     * {@code maxBytes} of heap. The result is always higher than the oldest revision, unless the history has only one.
     */
    public long firstWithin(long maxBytes, Heap heap) {
        return firstFrom(
                Math.min(oldest + 1, newest), revision -> after(revision).on(heap) <= maxBytes);
    }

    /**
     * Returns the oldest revision that will still be retained after the history has grown by another eighth of its size
     * limit, {@code limitBytes}. Unless the history is nearly full, this is simply the oldest revision.
     */
    public long firstLasting(long limitBytes) {
        return firstFrom(oldest, revision -> bytesAfter(revision) <= limitBytes - limitBytes / 8);
    }

    /**
     * Returns the first revision at or after {@code from} that meets the condition, or the newest revision. This is a
     * binary search, so the condition must also hold for all later revisions.
     */
    private long firstFrom(long from, LongPredicate condition) {
        long low = from;
        long high = newest;
        while (low < high) {
            long middle = (low + high) >>> 1;
            if (condition.test(middle)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    /**
     * Returns a rough upper bound on the heap usage of the revisions that {@code earlier}, an older version of this
     * history, has but this one has dropped. They cannot be freed while the older version is referenced.
     */
    public long droppedSince(RevisionHistory earlier) {
        long dropped = table.sum(table.first()).atMost()
                - earlier.table.sum(earlier.table.first()).atMost();
        return dropped <= 0 ? 0 : earlier.first.atMost() + dropped;
    }

    private HeapFootprint after(long revision) {
        return table.sum(newest).minus(table.sum(revision));
    }

    private long bytesAfter(long revision) {
        return table.total(newest) - table.total(revision);
    }

    /** Returns the keys as of a revision, which must be in the history. */
    public Keyspace keysAt(long revision) {
        return revision == newest ? newestKeys : keysAt(revision, Span.all());
    }

    /**
     * Returns the keys in {@code span} as they were at the given revision. The result may also contain keys outside
     * {@code span}, but those may reflect any revision and must not be used.
     */
    public Keyspace keysAt(long revision, Span span) {
        checkRetained(revision);
        if (revision == newest || (span.isSingle() && isUnchangedSince(revision, span.key()))) {
            return newestKeys;
        }
        Keyspace kept = table.keys(revision);
        if (kept != null) {
            return kept;
        }
        return isRecent(revision) ? undoTo(revision, span) : redoTo(revision, span);
    }

    private boolean isUnchangedSince(long revision, ByteString key) {
        KeyValue entry = newestKeys.get(key);
        return entry != null && entry.modRevision() <= revision;
    }

    private boolean isRecent(long revision) {
        int events = 0;
        for (long i = newest; i > revision && events < EVENTS_PER_DERIVED_TREE; i--) {
            events += table.events(i).size();
        }
        return events < EVENTS_PER_DERIVED_TREE;
    }

    /**
     * Rebuilds the keys of a recent revision, by starting from the current keys and undoing the later events. Unlike
     * replaying events forward, this caches no key trees. It is used for readers that are only slightly behind.
     */
    private Keyspace undoTo(long revision, Span span) {
        Keyspace keys = newestKeys;
        for (long i = newest; i > revision; i--) {
            keys = keys.before(table.events(i), span);
        }
        return keys;
    }

    private Keyspace redoTo(long revision, Span span) {
        long base = revision;
        while (table.keys(base) == null) {
            base--;
        }
        int events = 0;
        for (long i = base + 1; i <= revision; i++) {
            events += table.events(i).size();
            if (events >= EVENTS_PER_DERIVED_TREE) {
                table.keep(i, redo(base, i, Span.all()));
                base = i;
                events = 0;
            }
        }
        return redo(base, revision, span);
    }

    private Keyspace redo(long base, long revision, Span span) {
        Keyspace keys = Objects.requireNonNull(table.keys(base));
        for (long i = base + 1; i <= revision; i++) {
            keys = keys.after(table.events(i), span);
        }
        return keys;
    }

    /**
     * Returns the events of a revision, which must be in the history. The caller must convert each event with
     * {@link #visible} before sending it to a client.
     */
    public List<Event> eventsAt(long revision) {
        checkRetained(revision);
        return table.events(revision);
    }

    /**
     * Returns the {@code WatchEventIndex} for the fixed-size block of revisions that starts at revision {@code first}.
     * Returns null if some revisions of that block are not in the history.
     */
    @Nullable
    WatchEventIndex index(long first) {
        if (first < oldest || newest - first < WatchEventIndex.REVISIONS - 1) {
            return null;
        }
        return indexAt(first, WatchEventIndex.REVISIONS);
    }

    /**
     * Returns a {@code WatchEventIndex} that covers only the given revision. Returns null if the revision is a multiple
     * of {@code WatchEventIndex.REVISIONS}, because the index stored at such a revision covers the following revisions
     * too.
     */
    @Nullable
    WatchEventIndex indexOfOne(long revision) {
        return revision % WatchEventIndex.REVISIONS == 0 ? null : indexAt(revision, 1);
    }

    // No locking is needed, because concurrent readers build equal indexes.
    private WatchEventIndex indexAt(long first, int count) {
        checkRetained(first);
        WatchEventIndex index = table.index(first);
        if (index == null) {
            index = new WatchEventIndex(this, first, count);
            table.keep(first, index);
        }
        return index;
    }

    /**
     * Returns an event in the form in which it may be sent to clients. If the event belongs to the oldest revision, the
     * key's previous value is removed from it. Snapshots omit those values, so this makes all members return the same
     * event, even after restoring a snapshot.
     */
    public Event visible(Event event) {
        return event.revision() == oldest ? event.withoutPrevious() : event;
    }

    private void checkRetained(long revision) {
        Objects.checkIndex(revision - oldest, newest - oldest + 1);
    }

    /**
     * Returns a new history that has one more revision than this one. This method must be called at most once per
     * instance, because the new history writes into the table that it shares with this instance.
     */
    public RevisionHistory append(Keyspace keys, List<Event> events) {
        long before = table.total(newest);
        long total = before;
        for (int i = 0; i < events.size(); i++) {
            KeyValue entry = events.get(i).entry();
            KeyValue previous = events.get(i).previous();
            total += EVENT_OVERHEAD_BYTES
                    + entry.key().size()
                    + entry.value().size()
                    + (previous == null ? 0 : previous.value().size());
        }
        HeapFootprint sum = table.sum(newest).plus(HeapFootprint.ofRevision(events, newestKeys.size()));
        RevisionTable longer = table.set(newest + 1, events, total, sum);
        if (total / BYTES_PER_KEPT_TREE != before / BYTES_PER_KEPT_TREE) {
            longer.keep(newest + 1, keys);
        }
        return new RevisionHistory(longer, first, oldest, newest + 1, compacted, keys);
    }

    /** Returns a history without the revisions before the given one. */
    RevisionHistory compact(long revision) {
        checkRetained(revision);
        // The shared table still references the dropped revisions. To free them, move the retained revisions to a new
        // table once the dropped ones use more than 1/8 as much heap as the retained ones. The threshold is 1/16 if the
        // new oldest revision already has its key tree. Moving is cheaper then, because that tree need not be rebuilt.
        long kept = after(revision).atMost();
        long allowed = table.keys(revision) == null ? kept / 8 : kept / 16;
        if (footprint().atMost() - kept <= allowed || revision == table.first()) {
            return new RevisionHistory(table, first, revision, newest, true, newestKeys);
        }
        // Remove the keys' previous values from the events of the oldest revision. Clients never see those values, and
        // they may take as much memory as the whole store.
        List<Event> events =
                table.events(revision).stream().map(Event::withoutPrevious).toList();
        Keyspace keys = keysAt(revision);
        RevisionTable rest =
                table.slice(revision, newest).set(revision, events, table.total(revision), table.sum(revision));
        rest.keep(revision, keys);
        newestKeys.releaseOtherVersions();
        return new RevisionHistory(rest, footprintOf(events), revision, newest, true, newestKeys);
    }

    /** Returns a history from which the oldest revisions are dropped until the rest take at most {@code maxBytes}. */
    RevisionHistory limitedTo(long maxBytes) {
        long revision = oldest;
        while (bytesAfter(revision) > maxBytes) {
            revision++;
        }
        return revision == oldest ? this : compact(revision);
    }
}
