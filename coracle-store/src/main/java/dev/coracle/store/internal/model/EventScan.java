package dev.coracle.store.internal.model;

import dev.coracle.store.Event;
import dev.coracle.store.Span;
import java.util.BitSet;
import java.util.List;

/** One pass of a watch over the history. It skips revisions with the help of the {@link EventIndex}. Not thread-safe. */
public final class EventScan {
    /** A watch that is at most so many revisions behind does without the index, which then need not be built. */
    private static final int NEAR_REVISIONS = 32;

    /** A revision with more events gets an index of its own, since its block may be unfinished or too large for one. */
    private static final int FEW_EVENTS = 16;

    private final History history;
    private final Span span;

    /** The first revision of the block that {@link #untouched} describes. */
    private long block = -1;

    private BitSet untouched = new BitSet(0);

    public EventScan(History history, Span span) {
        this.history = history;
        this.span = span;
    }

    /** All events of a revision, or none if the index shows that none of them is in the span. */
    public List<Event> eventsAt(long revision) {
        int position = (int) (revision % EventIndex.REVISIONS);
        if (block != revision - position) {
            block = revision - position;
            EventIndex index = history.newest() - revision > NEAR_REVISIONS ? history.index(block) : null;
            untouched = index == null ? new BitSet(0) : index.untouched(span);
        }
        if (untouched.get(position)) {
            return List.of();
        }
        List<Event> events = history.eventsAt(revision);
        EventIndex own = events.size() > FEW_EVENTS ? history.indexOfOne(revision) : null;
        return own == null || own.mayTouch(span) ? events : List.of();
    }
}
