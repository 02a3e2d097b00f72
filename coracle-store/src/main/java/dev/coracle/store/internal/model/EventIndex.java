package dev.coracle.store.internal.model;

import com.google.protobuf.ByteString;
import dev.coracle.store.Event;
import dev.coracle.store.Span;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;

/**
 * The events of a block of consecutive revisions, or of one large revision, sorted by key. Immutable.
 *
 * <p>A watch that is behind uses it to skip the revisions of other spans. If each watch looked at every event, many watches
 * would fall further behind under load, until their revisions are compacted.
 */
final class EventIndex {
    /** The revisions of a block. Its first revision is a multiple of this. */
    static final int REVISIONS = 256;

    /** A block with more events is not sorted, because that would hold up the reader's thread. */
    private static final int MAX_EVENTS = 8192;

    /** Empty if the block has too many events. */
    private final List<Event> byKey = new ArrayList<>();

    /** Indexes {@code count} revisions of one block, from {@code first} on. The history must have all of them. */
    EventIndex(History history, long first, int count) {
        for (long revision = first; revision < first + count; revision++) {
            List<Event> events = history.eventsAt(revision);
            if (byKey.size() + events.size() > MAX_EVENTS) {
                byKey.clear();
                return;
            }
            byKey.addAll(events);
        }
        byKey.sort(Comparator.comparing(EventIndex::key, Span.ORDER));
    }

    /** The positions in the block of the revisions that certainly have no event in a span. */
    BitSet untouched(Span span) {
        BitSet untouched = new BitSet(REVISIONS);
        untouched.set(0, REVISIONS, !byKey.isEmpty());
        for (int i = firstFrom(span.key()); i < byKey.size() && span.contains(key(byKey.get(i))); i++) {
            untouched.clear((int) (byKey.get(i).revision() % REVISIONS));
        }
        return untouched;
    }

    /** Whether an indexed revision may have an event in a span. */
    boolean mayTouch(Span span) {
        int first = firstFrom(span.key());
        return byKey.isEmpty() || (first < byKey.size() && span.contains(key(byKey.get(first))));
    }

    /** The position of the first event whose key is not below {@code key}. */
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
