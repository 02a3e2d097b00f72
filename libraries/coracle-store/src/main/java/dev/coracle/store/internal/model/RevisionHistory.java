package dev.coracle.store.internal.model;

import com.google.protobuf.ByteString;
import dev.coracle.Heap;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Span;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The retained revisions of the store, each with its keys and events. Instances are effectively immutable. Successive
 * instances share one array, but an append writes only to a slot that no earlier instance reads.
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
     * toward its size limit. A full history of the default size can then drop revisions without rebuilding a tree,
     * whatever the size of its values.
     */
    private static final long BYTES_PER_KEPT_TREE = 3 << 20;

    /**
     * The number of events between two cached key trees. A read of an old revision rebuilds that revision's tree by
     * replaying events, and caches an intermediate tree at this interval.
     */
    static final int EVENTS_PER_DERIVED_TREE = 32;

    private static final class Revision {
        /**
         * The keys and values as of this revision. Null unless they were stored when the revision was appended, or were
         * rebuilt and cached by a later read. Set at most once. Never null for the first revision in the array.
         */
        volatile @Nullable Keyspace keys;

        /**
         * The revision's single event, or a list if there are several. Omitting the list saves the garbage collector
         * one object per revision.
         */
        private final Object events;

        /** The cumulative size of all events up to this revision. Only differences between revisions are meaningful. */
        final long total;

        /**
         * The total {@link HeapFootprint} of all revisions up to this one. Its three components are stored in this
         * field and the next two, which saves one object per revision.
         */
        final long narrow;

        final long wide;
        final long padding;

        /**
         * An index that lets watches skip irrelevant events, or null until it is first needed. If this revision is a
         * multiple of {@code WatchEventIndex.REVISIONS}, the index covers that many revisions from here on. Otherwise,
         * it covers only this revision. No locking is needed, because concurrent readers build equal indexes.
         */
        volatile @Nullable WatchEventIndex index;

        Revision(@Nullable Keyspace keys, List<Event> events, long total, HeapFootprint sum) {
            this.keys = keys;
            this.events = events.size() == 1 ? events.get(0) : List.copyOf(events);
            this.total = total;
            narrow = sum.narrow();
            wide = sum.wide();
            padding = sum.padding();
        }

        // The cast is safe, because the constructor stores either one Event or a list of them.
        @SuppressWarnings("unchecked")
        List<Event> events() {
            return events instanceof Event only ? List.of(only) : (List<Event>) events;
        }

        /**
         * Caches a rebuilt key tree for this revision, unless one is cached already. An existing tree is never
         * replaced, so that the trees that concurrent readers derive from it share their nodes.
         */
        synchronized void keep(Keyspace derived) {
            if (keys == null) {
                keys = derived;
            }
        }

        HeapFootprint sum() {
            return new HeapFootprint(narrow, wide, padding);
        }
    }

    private final Revision[] revisions;

    /**
     * The heap usage of the events of {@code revisions[0]}. It is kept separately because these events, unlike later
     * ones, do not hold the keys' previous values.
     */
    private final HeapFootprint first;

    /** The array index of the oldest revision. */
    private final int start;

    private final long oldest;
    private final long newest;
    private final boolean compacted;

    private final Keyspace newestKeys;

    private RevisionHistory(
            Revision[] revisions,
            HeapFootprint first,
            int start,
            long oldest,
            long newest,
            boolean compacted,
            Keyspace newestKeys) {
        this.revisions = revisions;
        this.first = first;
        this.start = start;
        this.oldest = oldest;
        this.newest = newest;
        this.compacted = compacted;
        this.newestKeys = newestKeys;
    }

    /** Returns a history with a single revision. The events must not include the entries that they replaced. */
    public static RevisionHistory of(long revision, boolean compacted, Keyspace keys, List<Event> events) {
        Revision[] only = {new Revision(keys, events, 0, HeapFootprint.NONE)};
        return new RevisionHistory(only, footprintOf(events), 0, revision, revision, compacted, keys);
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
        return at(newest).total - at(oldest).total;
    }

    /** Returns the history's heap usage, excluding the current keys. */
    public HeapFootprint footprint() {
        return first.plus(after(revisions[0]));
    }

    /** Returns the part of {@link #footprint} that a compaction could free immediately. */
    public HeapFootprint compactable() {
        return after(at(oldest));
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
        return firstFrom(oldest, revision -> at(newest).total - revision.total <= limitBytes - limitBytes / 8);
    }

    /**
     * Returns the first revision at or after {@code from} that meets the condition, or the newest revision. This is a
     * binary search, so the condition must also hold for all later revisions.
     */
    private long firstFrom(long from, Predicate<Revision> condition) {
        long low = from;
        long high = newest;
        while (low < high) {
            long middle = (low + high) >>> 1;
            if (condition.test(at(middle))) {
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
        long dropped = revisions[0].sum().minus(earlier.revisions[0].sum()).atMost();
        return dropped <= 0 ? 0 : earlier.first.atMost() + dropped;
    }

    private HeapFootprint after(Revision revision) {
        return at(newest).sum().minus(revision.sum());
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
        int place = placeOf(revision);
        if (revision == newest || (span.isSingle() && isUnchangedSince(revision, span.key()))) {
            return newestKeys;
        }
        Keyspace kept = revisions[place].keys;
        if (kept != null) {
            return kept;
        }
        return isRecent(place) ? undoTo(place, span) : redoTo(place, span);
    }

    private boolean isUnchangedSince(long revision, ByteString key) {
        KeyValue entry = newestKeys.get(key);
        return entry != null && entry.modRevision() <= revision;
    }

    private boolean isRecent(int place) {
        int events = 0;
        for (int i = placeOf(newest); i > place && events < EVENTS_PER_DERIVED_TREE; i--) {
            events += revisions[i].events().size();
        }
        return events < EVENTS_PER_DERIVED_TREE;
    }

    /**
     * Rebuilds the keys of a recent revision, by starting from the current keys and undoing the later events. Unlike
     * replaying events forward, this caches no key trees. It is used for readers that are only slightly behind.
     */
    private Keyspace undoTo(int place, Span span) {
        Keyspace keys = newestKeys;
        for (int i = placeOf(newest); i > place; i--) {
            keys = keys.before(revisions[i].events(), span);
        }
        return keys;
    }

    private Keyspace redoTo(int place, Span span) {
        int base = place;
        while (revisions[base].keys == null) {
            base--;
        }
        int events = 0;
        for (int i = base + 1; i <= place; i++) {
            events += revisions[i].events().size();
            if (events >= EVENTS_PER_DERIVED_TREE) {
                revisions[i].keep(redo(base, i, Span.all()));
                base = i;
                events = 0;
            }
        }
        return redo(base, place, span);
    }

    private Keyspace redo(int base, int place, Span span) {
        Keyspace keys = Objects.requireNonNull(revisions[base].keys);
        for (int i = base + 1; i <= place; i++) {
            keys = keys.after(revisions[i].events(), span);
        }
        return keys;
    }

    /**
     * Returns the events of a revision, which must be in the history. The caller must convert each event with
     * {@link #visible} before sending it to a client.
     */
    public List<Event> eventsAt(long revision) {
        return at(revision).events();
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

    private WatchEventIndex indexAt(long first, int count) {
        Revision owner = at(first);
        WatchEventIndex index = owner.index;
        if (index == null) {
            index = new WatchEventIndex(this, first, count);
            owner.index = index;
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

    private Revision at(long revision) {
        return revisions[placeOf(revision)];
    }

    private int placeOf(long revision) {
        return start + (int) Objects.checkIndex(revision - oldest, newest - oldest + 1);
    }

    /**
     * Returns a new history that has one more revision than this one. This method must be called at most once per
     * instance, because the new history writes into the array that it shares with this instance.
     */
    public RevisionHistory append(Keyspace keys, List<Event> events) {
        int count = (int) (newest - oldest + 1);
        if (start + count == revisions.length) {
            return withNewArray().append(keys, events);
        }
        long added = 0;
        for (int i = 0; i < events.size(); i++) {
            Event event = events.get(i);
            KeyValue previous = event.previous();
            added += EVENT_OVERHEAD_BYTES
                    + event.entry().key().size()
                    + event.entry().value().size()
                    + (previous == null ? 0 : previous.value().size());
        }
        Revision last = at(newest);
        HeapFootprint sum = last.sum().plus(HeapFootprint.ofRevision(events, newestKeys.size()));
        boolean keepsTree = (last.total + added) / BYTES_PER_KEPT_TREE != last.total / BYTES_PER_KEPT_TREE;
        revisions[start + count] = new Revision(keepsTree ? keys : null, events, last.total + added, sum);
        return new RevisionHistory(revisions, first, start, oldest, newest + 1, compacted, keys);
    }

    /** Returns a history without the revisions before the given one. */
    RevisionHistory compact(long revision) {
        RevisionHistory rest =
                new RevisionHistory(revisions, first, placeOf(revision), revision, newest, true, newestKeys);
        // The shared array still references the dropped revisions. To free them, copy the retained revisions to a new
        // array once the dropped ones use more than 1/8 as much heap as the retained ones. The threshold is 1/16 if the
        // new oldest revision already has its key tree. Copying is cheaper then, because that tree need not be rebuilt.
        long kept = rest.compactable().atMost();
        long allowed = at(revision).keys == null ? kept / 8 : kept / 16;
        return footprint().atMost() - kept > allowed ? rest.withNewArray() : rest;
    }

    /** Returns a history from which the oldest revisions are dropped until the rest take at most {@code maxBytes}. */
    RevisionHistory limitedTo(long maxBytes) {
        long revision = oldest;
        while (at(newest).total - at(revision).total > maxBytes) {
            revision++;
        }
        return revision == oldest ? this : compact(revision);
    }

    private RevisionHistory withNewArray() {
        int count = (int) (newest - oldest + 1);
        Revision[] copy = new Revision[count + count / 2 + 16];
        System.arraycopy(revisions, start, copy, 0, count);
        if (start == 0) {
            return new RevisionHistory(copy, first, 0, oldest, newest, compacted, newestKeys);
        }
        // Remove the keys' previous values from the events of the oldest revision. Clients never see those values, and
        // they may take as much memory as the whole store.
        List<Event> events =
                copy[0].events().stream().map(Event::withoutPrevious).toList();
        copy[0] = new Revision(keysAt(oldest), events, copy[0].total, copy[0].sum());
        return new RevisionHistory(copy, footprintOf(events), 0, oldest, newest, compacted, newestKeys);
    }
}
