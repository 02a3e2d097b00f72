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

/** One watch of a stream: turns what its cursor reads into responses. */
final class Watcher {
    /** A fragment ends before the event that would take it beyond the size of a request, as in etcd. */
    private static final long FRAGMENT_BYTES = Wire.MAX_REQUEST_BYTES;

    private static final int KEY_BYTES_PER_WATCH = 2 << 10;

    final long id;
    final Cursor cursor;
    private final WatchRequest.Create options;
    private boolean sentEvents;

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

    /** The responses for a page: none, one, or the fragments of one. */
    List<Body> responses(Cursor.Page page) {
        List<Body> responses = new ArrayList<>(1);
        List<Event> part = new ArrayList<>();
        long bytes = 0;
        for (Event event : page.events()) {
            if (event.isDeletion() ? options.withDeletions() : options.withPuts()) {
                Event shown = options.withPrevious() ? event : event.withoutPrevious();
                bytes += Cursor.bytesOf(shown);
                if (options.allowsFragments() && bytes > FRAGMENT_BYTES && !part.isEmpty()) {
                    responses.add(Responses.events(id, part, true));
                    part = new ArrayList<>();
                    bytes = Cursor.bytesOf(shown);
                }
                part.add(shown);
            }
        }
        if (!part.isEmpty()) {
            responses.add(Responses.events(id, part, false));
            sentEvents = true;
        }
        return responses;
    }

    /** Begins the next period of notifications, and tells whether the last one is owed a report of progress up to a state. */
    boolean endPeriod(State state) {
        boolean idle = !sentEvents;
        sentEvents = false;
        return idle && options.notifiesProgress() && !startsAfter(state.revision() + 1) && cursor.hasReached(state);
    }
}
