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
 * The revisions from the compacted one to the newest, each with its keys and events. Immutable for its readers: all versions
 * share one array, and only the newest version is ever appended to, beyond what the others can see.
 *
 * <p>Only a few revisions keep their tree of keys, because the paths of all trees would be most of the garbage collector's work.
 * The others are derived from the events when somebody reads them. That leaves further trees behind, so each part of the history
 * is derived once.
 */
public final class History {
    /** What an event is charged beside its bytes, for its objects and its path through a tree. It is a rule of {@code apply}. */
    private static final int EVENT_OVERHEAD_BYTES = 600;

    /** A new revision keeps its tree if so many events have come since the last one that did. */
    private static final int EVENTS_PER_KEPT_TREE = 4096;

    /** The same for a revision that a reader passes. */
    static final int EVENTS_PER_DERIVED_TREE = 32;

    private static final class Revision {
        /** Set at most once. Invariant: the first revision of an array has it. */
        volatile @Nullable Keyspace keys;

        /** The only event, or else a list of them. The collector would copy a list of one as well, for each revision. */
        private final Object events;

        /** The sum of the bytes of all events so far; only differences of it matter. */
        final long total;

        /** The same for the {@link Footprint}, without an object of its own. */
        final long narrow;

        final long wide;
        final long padding;

        /**
         * The index of the block that begins here, or else of this revision alone, once a reader has needed it. Readers that race
         * build equal ones.
         */
        volatile @Nullable EventIndex index;

        Revision(@Nullable Keyspace keys, List<Event> events, long total, Footprint sum) {
            this.keys = keys;
            this.events = events.size() == 1 ? events.get(0) : List.copyOf(events);
            this.total = total;
            narrow = sum.narrow();
            wide = sum.wide();
            padding = sum.padding();
        }

        @SuppressWarnings("unchecked") // See the constructor.
        List<Event> events() {
            return events instanceof Event only ? List.of(only) : (List<Event>) events;
        }

        /** Readers that race go on with the same tree, so that their later trees share its nodes. */
        synchronized void keep(Keyspace derived) {
            if (keys == null) {
                keys = derived;
            }
        }

        Footprint sum() {
            return new Footprint(narrow, wide, padding);
        }
    }

    private final Revision[] revisions;

    /** What the events of the array's first revision take. They have no previous entries. */
    private final Footprint first;

    /** The place of the oldest revision in the array. */
    private final int start;

    private final long oldest;
    private final long newest;
    private final boolean compacted;

    private final Keyspace newestKeys;

    /** The events since the last revision that was appended with its tree. */
    private final int eventsSinceTree;

    private History(
            Revision[] revisions,
            Footprint first,
            int start,
            long oldest,
            long newest,
            boolean compacted,
            Keyspace newestKeys,
            int eventsSinceTree) {
        this.revisions = revisions;
        this.first = first;
        this.start = start;
        this.oldest = oldest;
        this.newest = newest;
        this.compacted = compacted;
        this.newestKeys = newestKeys;
        this.eventsSinceTree = eventsSinceTree;
    }

    /** A history of one revision, whose events have no previous entries. */
    public static History of(long revision, boolean compacted, Keyspace keys, List<Event> events) {
        Revision[] only = {new Revision(keys, events, 0, Footprint.NONE)};
        return new History(only, footprintOf(events), 0, revision, revision, compacted, keys, 0);
    }

    private static Footprint footprintOf(List<Event> events) {
        return events.stream().map(Footprint::ofEvent).reduce(Footprint.NONE, Footprint::plus);
    }

    public long oldest() {
        return oldest;
    }

    public long newest() {
        return newest;
    }

    /** The revision of the last compaction, or 0 if there was none. */
    public long compacted() {
        return compacted ? oldest : 0;
    }

    /** The bytes of all revisions but the oldest, which cannot be dropped. */
    public long bytes() {
        return at(newest).total - at(oldest).total;
    }

    /** What the history keeps on a heap beside the newest keys. */
    public Footprint footprint() {
        return first.plus(after(revisions[0]));
    }

    /** The part of that which a compaction could release at once. */
    public Footprint compactable() {
        return after(at(oldest));
    }

    /** The first revision after the oldest whose successors take no more than so many bytes; the newest at most. */
    public long firstWithin(long maxBytes, Heap heap) {
        return firstFrom(
                Math.min(oldest + 1, newest), revision -> after(revision).on(heap) <= maxBytes);
    }

    /** The first revision that stays while at least an eighth of a limit is written. It is the oldest unless the history is nearly full. */
    public long firstLasting(long limitBytes) {
        return firstFrom(oldest, revision -> at(newest).total - revision.total <= limitBytes - limitBytes / 8);
    }

    /** Finds a revision by a condition that also holds for all later ones; the newest at most. */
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

    /** What an earlier version of this history keeps on a heap beside this one, roughly and at most. */
    public long droppedSince(History earlier) {
        long dropped = revisions[0].sum().minus(earlier.revisions[0].sum()).atMost();
        return dropped <= 0 ? 0 : earlier.first.atMost() + dropped;
    }

    private Footprint after(Revision revision) {
        return at(newest).sum().minus(revision.sum());
    }

    /** The keys of a revision from the oldest to the newest. */
    public Keyspace keysAt(long revision) {
        return revision == newest ? newestKeys : keysAt(revision, Span.all());
    }

    /** Keys that agree with those of such a revision within a span. Outside of it they may be of other revisions. */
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

    /** Goes back from the newest keys, so that a reader who follows the writes closely leaves no trees behind. */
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

    /** The events of such a revision. Use {@link #visible} before handing one out. */
    public List<Event> eventsAt(long revision) {
        return at(revision).events();
    }

    /** The index of the block that begins at revision {@code first}, or null unless the history has the whole block. */
    @Nullable
    EventIndex index(long first) {
        if (first < oldest || newest - first < EventIndex.REVISIONS - 1) {
            return null;
        }
        return indexAt(first, EventIndex.REVISIONS);
    }

    /** The index of one revision, or null if a block begins there. */
    @Nullable
    EventIndex indexOfOne(long revision) {
        return revision % EventIndex.REVISIONS == 0 ? null : indexAt(revision, 1);
    }

    private EventIndex indexAt(long first, int count) {
        Revision owner = at(first);
        EventIndex index = owner.index;
        if (index == null) {
            index = new EventIndex(this, first, count);
            owner.index = index;
        }
        return index;
    }

    /** An event of the oldest revision has no previous entry, because a snapshot does not keep that. */
    public Event visible(Event event) {
        return event.revision() == oldest ? event.withoutPrevious() : event;
    }

    private Revision at(long revision) {
        return revisions[placeOf(revision)];
    }

    private int placeOf(long revision) {
        return start + (int) Objects.checkIndex(revision - oldest, newest - oldest + 1);
    }

    /** Adds the next revision. Call it at most once on each version. */
    public History append(Keyspace keys, List<Event> events) {
        int count = (int) (newest - oldest + 1);
        if (start + count == revisions.length) {
            return withNewArray().append(keys, events);
        }
        long added = 0;
        for (Event event : events) {
            KeyValue previous = event.previous();
            added += EVENT_OVERHEAD_BYTES
                    + event.entry().key().size()
                    + event.entry().value().size()
                    + (previous == null ? 0 : previous.value().size());
        }
        Revision last = at(newest);
        Footprint sum = last.sum().plus(Footprint.ofRevision(events, newestKeys.size()));
        int sinceTree = eventsSinceTree + events.size();
        boolean keepsTree = sinceTree >= EVENTS_PER_KEPT_TREE;
        revisions[start + count] = new Revision(keepsTree ? keys : null, events, last.total + added, sum);
        return new History(revisions, first, start, oldest, newest + 1, compacted, keys, keepsTree ? 0 : sinceTree);
    }

    /** Drops the revisions before one. */
    History compact(long revision) {
        History rest =
                new History(revisions, first, placeOf(revision), revision, newest, true, newestKeys, eventsSinceTree);
        // The array keeps what is dropped in memory, so it is replaced once that is an eighth of the rest.
        // That happens earlier if no tree has to be derived for it.
        long kept = rest.compactable().atMost();
        long allowed = at(revision).keys == null ? kept / 8 : kept / 16;
        return footprint().atMost() - kept > allowed ? rest.withNewArray() : rest;
    }

    /** Drops the oldest revisions until the others have no more than so many bytes. */
    History limitedTo(long maxBytes) {
        long revision = oldest;
        while (at(newest).total - at(revision).total > maxBytes) {
            revision++;
        }
        return revision == oldest ? this : compact(revision);
    }

    private History withNewArray() {
        int count = (int) (newest - oldest + 1);
        Revision[] copy = new Revision[count + count / 2 + 16];
        System.arraycopy(revisions, start, copy, 0, count);
        if (start == 0) {
            return new History(copy, first, 0, oldest, newest, compacted, newestKeys, eventsSinceTree);
        }
        // Nobody sees the previous entries of the oldest revision, and they may be as large as the whole store.
        List<Event> events =
                copy[0].events().stream().map(Event::withoutPrevious).toList();
        copy[0] = new Revision(keysAt(oldest), events, copy[0].total, copy[0].sum());
        return new History(copy, footprintOf(events), 0, oldest, newest, compacted, newestKeys, eventsSinceTree);
    }
}
