package dev.coracle.store.internal.model;

import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import java.util.ArrayList;
import java.util.List;

/** Reads the events for a watch from the history, one page at a time. */
public final class WatchEventPageReader {
    /** The maximum number of events, and of revisions, that are examined for one page. */
    private static final int MAX_VISITS = 50_000;

    private WatchEventPageReader() {}

    /**
     * Returns the next page of events in a key range, starting at the cursor {@code from}. The cursor in the result is
     * never before {@code from}, even if this member's state has not reached that position yet.
     *
     * @param withPrevious whether each event includes the key's previous entry
     * @throws StoreException if the cursor's revision is compacted, or the cursor belongs to another cluster
     */
    public static StoreResponse.Changes read(StoreState state, Span span, Request.Cursor from, boolean withPrevious) {
        RevisionHistory history = state.history();
        if (from.revision() < history.oldest() || (from.clusterId() != 0 && from.clusterId() != state.clusterId())) {
            throw state.compacted(from.revision());
        }
        List<Event> page = new ArrayList<>();
        long bytes = 0;
        int visits = 0;
        long revision = from.revision();
        long skip = Math.max(0, from.skip());
        WatchHistoryScan scan = new WatchHistoryScan(history, span);
        for (; revision <= history.newest() && revision - from.revision() < MAX_VISITS; revision++, skip = 0) {
            List<Event> events = scan.eventsAt(revision);
            for (; skip < events.size(); skip++) {
                if (bytes > ReadAndConditionExecutor.PAGE_BYTES || ++visits > MAX_VISITS) {
                    return new StoreResponse.Changes(page, new Request.Cursor(state.clusterId(), revision, skip));
                }
                Event event = events.get((int) skip);
                if (span.contains(event.entry().key())) {
                    Event shown = withPrevious ? history.visible(event) : event.withoutPrevious();
                    KeyValue previous = shown.previous();
                    page.add(shown);
                    bytes += ReadAndConditionExecutor.replyBytes(shown.entry())
                            + (previous == null ? 0 : ReadAndConditionExecutor.replyBytes(previous));
                }
            }
        }
        return new StoreResponse.Changes(page, new Request.Cursor(state.clusterId(), revision, skip));
    }
}
