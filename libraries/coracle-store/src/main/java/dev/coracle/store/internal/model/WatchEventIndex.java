package dev.coracle.store.internal.model;

import com.google.protobuf.ByteString;
import dev.coracle.store.Event;
import dev.coracle.store.Span;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;

/**
 * An index, by key, of the events in a block of consecutive revisions or in one large revision. Immutable.
 *
 * <p>A lagging watch uses it to skip revisions that affect only other key ranges. If each watch examined every event, a
 * large number of watches would fall further behind under load, until their revisions were compacted.
 */
final class WatchEventIndex {
    /**
     * The number of consecutive revisions that one index covers (a block). A block's first revision is a multiple of
     * this number.
     */
    static final int REVISIONS = 256;

    /**
     * The maximum number of events in one index. With more events the index stays empty, because sorting them would
     * delay the reading thread too long.
     */
    private static final int MAX_EVENTS = 8192;

    /** The events of the indexed revisions, sorted by key. Empty if there are too many events to index. */
    private final List<Event> byKey = new ArrayList<>();

    /**
     * Indexes {@code count} revisions, starting at {@code first}. They must all be in the history, and in one aligned
     * range of {@code REVISIONS} revisions.
     */
    WatchEventIndex(RevisionHistory history, long first, int count) {
        for (long revision = first; revision < first + count; revision++) {
            List<Event> events = history.eventsAt(revision);
            if (byKey.size() + events.size() > MAX_EVENTS) {
                byKey.clear();
                return;
            }
            byKey.addAll(events);
        }
        byKey.sort(Comparator.comparing(WatchEventIndex::key, Span.ORDER));
    }

    /**
     * Returns a bit set of the revisions that certainly have no event in the key range. A revision's bit is at position
     * {@code revision % REVISIONS}.
     */
    BitSet untouched(Span span) {
        BitSet untouched = new BitSet(REVISIONS);
        untouched.set(0, REVISIONS, !byKey.isEmpty());
        for (int i = firstFrom(span.key()); i < byKey.size() && span.contains(key(byKey.get(i))); i++) {
            untouched.clear((int) (byKey.get(i).revision() % REVISIONS));
        }
        return untouched;
    }

    /** Returns whether any indexed revision may have an event in the key range. */
    boolean mayTouch(Span span) {
        int first = firstFrom(span.key());
        return byKey.isEmpty() || (first < byKey.size() && span.contains(key(byKey.get(first))));
    }

    /** Returns the position of the first event whose key is at least {@code key}. */
    private int firstFrom(ByteString key) {
        int low = 0;
        int high = byKey.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (Span.ORDER.compare(key(byKey.get(middle)), key) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private static ByteString key(Event event) {
        return event.entry().key();
    }
}
