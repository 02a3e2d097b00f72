package dev.coracle.store.internal.model;

import dev.coracle.Heap;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The revisions from the compacted one to the newest, each with its keys and events. Immutable for its readers: all versions
 * share one array, and only the newest version is ever appended to, beyond what the others can see.
 */
public final class History {
    /** What an event is charged beside its bytes: mostly the path through the tree that its revision keeps. */
    private static final int EVENT_OVERHEAD_BYTES = 600;

    private static final class Revision {
        final Keyspace keys;
        final List<Event> events;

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

        Revision(Keyspace keys, List<Event> events, long total, Footprint sum) {
            this.keys = keys;
            this.events = events;
            this.total = total;
            narrow = sum.narrow();
            wide = sum.wide();
            padding = sum.padding();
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

    private History(Revision[] revisions, Footprint first, int start, long oldest, long newest, boolean compacted) {
        this.revisions = revisions;
        this.first = first;
        this.start = start;
        this.oldest = oldest;
        this.newest = newest;
        this.compacted = compacted;
    }

    /** A history of one revision, whose events have no previous entries. */
    public static History of(long revision, boolean compacted, Keyspace keys, List<Event> events) {
        Revision[] only = {new Revision(keys, events, 0, Footprint.NONE)};
        return new History(only, footprintOf(events), 0, revision, revision, compacted);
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
        long low = Math.min(oldest + 1, newest);
        long high = newest;
        while (low < high) {
            long middle = (low + high) >>> 1;
            if (after(at(middle)).on(heap) > maxBytes) {
                low = middle + 1;
            } else {
                high = middle;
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
        return at(revision).keys;
    }

    /** The events of such a revision. Use {@link #visible} before handing one out. */
    public List<Event> eventsAt(long revision) {
        return at(revision).events;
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
        return revisions[start + (int) Objects.checkIndex(revision - oldest, newest - oldest + 1)];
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
        Footprint sum = last.sum().plus(Footprint.ofRevision(events, last.keys.size()));
        revisions[start + count] = new Revision(keys, List.copyOf(events), last.total + added, sum);
        return new History(revisions, first, start, oldest, newest + 1, compacted);
    }

    /** Drops the revisions before one. */
    History compact(long revision) {
        History rest = new History(revisions, first, start + (int) (revision - oldest), revision, newest, true);
        // The array keeps what is dropped in memory, so it is replaced once that is an eighth of the rest.
        long kept = rest.compactable().atMost();
        return footprint().atMost() - kept > kept / 8 ? rest.withNewArray() : rest;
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
            return new History(copy, first, 0, oldest, newest, compacted);
        }
        // Nobody sees the previous entries of the oldest revision, and they may be as large as the whole store.
        List<Event> events = copy[0].events.stream().map(Event::withoutPrevious).toList();
        copy[0] = new Revision(copy[0].keys, events, copy[0].total, copy[0].sum());
        return new History(copy, footprintOf(events), 0, oldest, newest, compacted);
    }
}
