package dev.coracle.etcd.internal.watch;

import dev.coracle.etcd.internal.wire.Body;
import dev.coracle.etcd.internal.wire.Responses;
import dev.coracle.etcd.internal.wire.WatchRequest;
import dev.coracle.store.Event;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.State;
import dev.coracle.store.internal.wire.Wire;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One watch of a stream: turns what its cursor reads into responses. */
final class Watcher {
    /** A fragment ends before the event that would take it beyond the size of a request, as in etcd. */
    private static final long FRAGMENT_BYTES = Wire.MAX_REQUEST_BYTES;

    private static final int KEY_BYTES_PER_WATCH = 2 << 10;

    /** What a watch has before it. */
    sealed interface Next {}

    /** The response with which the watch ends, since it cannot go on without a gap. */
    record End(Body response) implements Next {}

    /**
     * The events of one response, possibly none.
     *
     * @param rest what further fragments must look at. It is a view of the history's list, so that streams share its memory.
     * @param oldest the revision whose events have no previous entries, because it begins the history
     * @param next where the cursor goes on
     */
    record Batch(List<Event> events, List<Event> rest, long oldest, long next) implements Next {
        boolean isContinued() {
            return !rest.isEmpty();
        }
    }

    final long id;
    final Cursor cursor;
    private final WatchRequest.Create options;
    private boolean sentEvents;

    /** The last fragment that was sent, without its events, while more are due. */
    private @Nullable Batch unfinished;

    Watcher(long id, WatchRequest.Create options, Cursor cursor) {
        this.id = id;
        this.options = options;
        this.cursor = cursor;
    }

    /** How many watches one of a span counts as, so that their limit also bounds the memory of long keys. */
    static int weightOf(Span span) {
        return 1 + (span.key().size() + span.end().size()) / KEY_BYTES_PER_WATCH;
    }

    boolean startsAfter(long revision) {
        return options.start() > revision;
    }

    /** Looks ahead, no further than a state. Nothing is kept, so a stream that finds no room for the batch can drop it. */
    Next peek(State state, long maxBytes) {
        if (unfinished != null) {
            return collect(List.of(unfinished.rest), unfinished.oldest, unfinished.next, maxBytes);
        }
        Cursor.Page page = cursor.read(state);
        // Clients resume from the revision that they are told, and a full history loses its oldest one at the next
        // write.
        return page == null
                ? new End(Responses.watchCanceled(
                        id, state.history().firstLasting(state.limits().historyBytes())))
                : collect(page.revisions(), page.history().oldest(), page.next(), maxBytes);
    }

    /** A page is smaller than a fragment up to its last revision, so only that one is ever split. */
    private Next collect(List<List<Event>> revisions, long oldest, long next, long maxBytes) {
        List<Event> events = new ArrayList<>();
        long bytes = 0;
        for (List<Event> revision : revisions) {
            int earlier = events.size();
            for (int i = 0; i < revision.size(); i++) {
                Event event = revision.get(i);
                if (!selects(event)) {
                    continue;
                }
                Event shown = options.withPrevious() && event.revision() != oldest ? event : event.withoutPrevious();
                bytes += Cursor.bytesOf(shown);
                if (options.allowsFragments() && bytes > FRAGMENT_BYTES && !events.isEmpty()) {
                    return new Batch(events, revision.subList(i, revision.size()), oldest, next);
                } else if (!options.allowsFragments() && bytes > maxBytes) {
                    return earlier == 0
                            ? new End(Responses.watchOverflowed(id, event.revision(), maxBytes))
                            : new Batch(events.subList(0, earlier), List.of(), oldest, event.revision());
                }
                events.add(shown);
            }
        }
        return new Batch(events, List.of(), oldest, next);
    }

    private boolean selects(Event event) {
        return (event.isDeletion() ? options.withDeletions() : options.withPuts())
                && cursor.span().contains(event.entry().key());
    }

    /** Moves beyond a batch that has been sent. */
    void pass(Batch batch) {
        sentEvents |= !batch.events.isEmpty();
        unfinished = batch.isContinued() ? new Batch(List.of(), batch.rest, batch.oldest, batch.next) : null;
        cursor.moveTo(batch.next);
    }

    /** Begins the next period of notifications, and tells whether the last one is owed a report of progress up to a state. */
    boolean endPeriod(State state) {
        boolean idle = !sentEvents;
        sentEvents = false;
        return idle && options.notifiesProgress() && !startsAfter(state.revision() + 1) && cursor.hasReached(state);
    }
}
