package dev.coracle.store.internal.model;

import dev.coracle.store.Event;
import dev.coracle.store.Span;
import java.util.BitSet;
import java.util.List;

/**
 * One pass of a watch over the history, which uses the {@link WatchEventIndex} to skip irrelevant revisions. Not
 * thread-safe.
 */
public final class WatchHistoryScan {
    /**
     * The lag, in revisions, up to which a watch examines the events directly. This avoids building a
     * {@link WatchEventIndex} for watches that are nearly up to date.
     */
    private static final int NEAR_REVISIONS = 32;

    /**
     * A revision with more than this number of events gets its own {@link WatchEventIndex}. It is needed when the
     * shared index for a range of revisions cannot be used, because the range is incomplete or has too many events.
     */
    private static final int FEW_EVENTS = 16;

    private final RevisionHistory history;
    private final Span span;

    /**
     * The first revision of the fixed-size block of revisions that is being scanned. {@link #untouched} has a bit set
     * for each revision in that block that is known to have no event in the watched key range.
     */
    private long block = -1;

    private BitSet untouched = new BitSet(0);

    public WatchHistoryScan(RevisionHistory history, Span span) {
        this.history = history;
        this.span = span;
    }

    /**
     * Returns the events of a revision, without filtering them by key. Returns an empty list instead if a
     * {@code WatchEventIndex} shows that none of the events is in the watched key range.
     */
    public List<Event> eventsAt(long revision) {
        int position = (int) (revision % WatchEventIndex.REVISIONS);
        if (block != revision - position) {
            block = revision - position;
            WatchEventIndex index = history.newest() - revision > NEAR_REVISIONS ? history.index(block) : null;
            untouched = index == null ? new BitSet(0) : index.untouched(span);
        }
        if (untouched.get(position)) {
            return List.of();
        }
        List<Event> events = history.eventsAt(revision);
        WatchEventIndex own = events.size() > FEW_EVENTS ? history.indexOfOne(revision) : null;
        return own == null || own.mayTouch(span) ? events : List.of();
    }
}
