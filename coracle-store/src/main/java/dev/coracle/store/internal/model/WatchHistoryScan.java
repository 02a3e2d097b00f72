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
     * The lag, in revisions, up to which a watch examines the events directly. This avoids building an
     * {@link WatchEventIndex} for watches that are nearly up to date.
     */
    private static final int NEAR_REVISIONS = 32;

    /**
     * The number of events above which a single revision gets its own {@link WatchEventIndex}. The index of the surrounding
     * block of revisions may not help, because that block may be incomplete or too large to index.
     */
    private static final int FEW_EVENTS = 16;

    private final RevisionHistory history;
    private final Span span;

    /** The first revision of the block that {@link #untouched} describes. */
    private long block = -1;

    private BitSet untouched = new BitSet(0);

    public WatchHistoryScan(RevisionHistory history, Span span) {
        this.history = history;
        this.span = span;
    }

    /** Returns all events of a revision, or an empty list if the index shows that none is in the key range. */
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
