package dev.coracle.store.internal.model;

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

        /** The index of the block that begins here, once a reader has needed it. Readers that race build equal ones. */
        volatile @Nullable EventIndex index;

        Revision(Keyspace keys, List<Event> events, long total) {
            this.keys = keys;
            this.events = events;
            this.total = total;
        }
    }

    private final Revision[] revisions;

    /** The place of the oldest revision in the array. */
    private final int start;

    private final long oldest;
    private final long newest;
    private final boolean compacted;

    private History(Revision[] revisions, int start, long oldest, long newest, boolean compacted) {
        this.revisions = revisions;
        this.start = start;
        this.oldest = oldest;
        this.newest = newest;
        this.compacted = compacted;
    }

    /** A history of one revision. */
    public static History of(long revision, boolean compacted, Keyspace keys, List<Event> events) {
        return new History(new Revision[] {new Revision(keys, events, 0)}, 0, revision, revision, compacted);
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
        Revision owner = at(first);
        if (owner.index == null) {
            owner.index = new EventIndex(this, first);
        }
        return owner.index;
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
        revisions[start + count] = new Revision(keys, List.copyOf(events), at(newest).total + added);
        return new History(revisions, start, oldest, newest + 1, compacted);
    }

    /** Drops the revisions before one. */
    History compact(long revision) {
        History rest = new History(revisions, start + (int) (revision - oldest), revision, newest, true);
        // The array keeps what is dropped in memory, so it is replaced once that is an eighth of the rest.
        long dropped = at(revision).total - revisions[0].total;
        return dropped > rest.bytes() / 8 ? rest.withNewArray() : rest;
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
        return new History(copy, 0, oldest, newest, compacted);
    }
}
