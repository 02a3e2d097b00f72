package dev.coracle.store.internal.model;

import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The data of consecutive revisions, shared by successive instances of {@link RevisionHistory}. It is stored in pages of
 * columns, so that a revision with one event gives the garbage collector no object to trace except its entry.
 */
final class RevisionTable {
    private static final int PAGE_REVISIONS = 64;

    private static final class Page {
        final long[] totals = new long[PAGE_REVISIONS];

        /** The three components of a {@link HeapFootprint} for each revision. */
        final long[] sums = new long[3 * PAGE_REVISIONS];

        /** The entry of a revision's only event, or else the list of its events. */
        final Object[] changes = new Object[PAGE_REVISIONS];

        final @Nullable KeyValue[] previous = new KeyValue[PAGE_REVISIONS];
        final AtomicReferenceArray<@Nullable Keyspace> keys = new AtomicReferenceArray<>(PAGE_REVISIONS);
        final AtomicReferenceArray<@Nullable WatchEventIndex> indexes = new AtomicReferenceArray<>(PAGE_REVISIONS);

        /** Returns a page that has only the revisions from the given slot on. Their indexes are built again if needed. */
        Page copyFrom(int slot) {
            Page copy = new Page();
            System.arraycopy(totals, 0, copy.totals, 0, totals.length);
            System.arraycopy(sums, 0, copy.sums, 0, sums.length);
            for (int i = slot; i < PAGE_REVISIONS; i++) {
                copy.changes[i] = changes[i];
                copy.previous[i] = previous[i];
                copy.keys.setPlain(i, keys.get(i));
            }
            return copy;
        }
    }

    private final Page[] pages;
    private final long first;

    private RevisionTable(Page[] pages, long first) {
        this.pages = pages;
        this.first = first;
    }

    static RevisionTable startingAt(long revision) {
        return new RevisionTable(new Page[] {new Page()}, revision);
    }

    long first() {
        return first;
    }

    private int pageNumber(long revision) {
        return (int) (revision / PAGE_REVISIONS - first / PAGE_REVISIONS);
    }

    private Page page(long revision) {
        return pages[pageNumber(revision)];
    }

    private static int slot(long revision) {
        return (int) (revision % PAGE_REVISIONS);
    }

    /** Returns the cumulative size of all events up to a revision. Only differences between revisions are meaningful. */
    long total(long revision) {
        return page(revision).totals[slot(revision)];
    }

    /** Returns the cumulative heap usage of all revisions up to the given one. */
    HeapFootprint sum(long revision) {
        long[] sums = page(revision).sums;
        int start = 3 * slot(revision);
        return new HeapFootprint(sums[start], sums[start + 1], sums[start + 2]);
    }

    // The cast is safe, because set stores either an entry or a list of events.
    @SuppressWarnings("unchecked")
    List<Event> events(long revision) {
        Page page = page(revision);
        Object changes = page.changes[slot(revision)];
        return changes instanceof KeyValue entry
                ? List.of(new Event(entry, page.previous[slot(revision)]))
                : (List<Event>) changes;
    }

    /** Returns a revision's keys and values, or null if they have not been kept. */
    @Nullable
    Keyspace keys(long revision) {
        return page(revision).keys.get(slot(revision));
    }

    /**
     * Keeps a revision's keys and values, unless they are kept already. They are never replaced, so that the trees that
     * concurrent readers derive from them share their nodes.
     */
    void keep(long revision, Keyspace keys) {
        keys.releaseOtherVersions();
        page(revision).keys.compareAndSet(slot(revision), null, keys);
    }

    @Nullable
    WatchEventIndex index(long revision) {
        return page(revision).indexes.get(slot(revision));
    }

    void keep(long revision, WatchEventIndex index) {
        page(revision).indexes.set(slot(revision), index);
    }

    /** Sets a revision that no history reads from this table yet, and returns the table that has it. */
    RevisionTable set(long revision, List<Event> events, long total, HeapFootprint sum) {
        int number = pageNumber(revision);
        if (number == pages.length) {
            return new RevisionTable(Arrays.copyOf(pages, number + number / 2 + 1), first)
                    .set(revision, events, total, sum);
        }
        if (pages[number] == null) {
            pages[number] = new Page();
        }
        Page page = pages[number];
        int slot = slot(revision);
        page.changes[slot] = events.size() == 1 ? events.get(0).entry() : List.copyOf(events);
        page.previous[slot] = events.size() == 1 ? events.get(0).previous() : null;
        page.totals[slot] = total;
        page.sums[3 * slot] = sum.narrow();
        page.sums[3 * slot + 1] = sum.wide();
        page.sums[3 * slot + 2] = sum.padding();
        return this;
    }

    /** Returns a table that has only the given revisions. This table does not retain what is added to that one. */
    RevisionTable slice(long oldest, long newest) {
        Page[] rest = Arrays.copyOfRange(pages, pageNumber(oldest), pageNumber(newest) + 1);
        rest[rest.length - 1] = page(newest).copyFrom(0);
        rest[0] = page(oldest).copyFrom(slot(oldest));
        return new RevisionTable(rest, oldest);
    }
}
