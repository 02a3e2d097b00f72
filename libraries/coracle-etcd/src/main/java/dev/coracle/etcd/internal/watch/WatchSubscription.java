package dev.coracle.etcd.internal.watch;

import dev.coracle.etcd.internal.wire.EtcdResponseFactory;
import dev.coracle.etcd.internal.wire.ResponseBodyWriter;
import dev.coracle.etcd.internal.wire.WatchRequest;
import dev.coracle.store.Event;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.StoreState;
import dev.coracle.store.internal.wire.Wire;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One watch of a stream. It converts the events that its cursor reads into responses. */
final class WatchSubscription {
    /** The maximum size of a response fragment. As in etcd, it equals the maximum request size. */
    private static final long FRAGMENT_BYTES = Wire.MAX_REQUEST_BYTES;

    private static final int KEY_BYTES_PER_WATCH = 2 << 10;

    /** The next output of a watch: a batch of events, or the end of the watch. */
    sealed interface Next {}

    /** The final response of a watch that cannot continue without missing events. */
    record End(ResponseBodyWriter response) implements Next {}

    /**
     * The events of one watch response. The list of events may be empty.
     *
     * @param rest the events that are left for later fragments of the response; this is a view of the history's list,
     *     not a copy
     * @param oldest the oldest revision in the store's history. Events at that revision are sent without the key's
     *     previous value, which is no longer available
     * @param next the revision at which the watch continues
     */
    record Batch(List<Event> events, List<Event> rest, long oldest, long next) implements Next {
        boolean isContinued() {
            return !rest.isEmpty();
        }
    }

    final long id;
    final WatchHistoryCursor cursor;

    /** The {@link WatchResponsePacer}'s round in which this watch last had a response. */
    long round;

    private final WatchRequest.Create options;
    private boolean sentEvents;

    /**
     * The remaining events of a response that is being sent in fragments, or null if no such response is in progress.
     */
    private @Nullable Batch unfinished;

    WatchSubscription(long id, WatchRequest.Create options, WatchHistoryCursor cursor) {
        this.id = id;
        this.options = options;
        this.cursor = cursor;
    }

    /**
     * Returns how many watches a watch on this key range counts as, for the server's limit on watches. A watch with
     * long keys counts as several, so that the limit also bounds memory.
     */
    static int weightOf(Span span) {
        return 1 + (span.key().size() + span.end().size()) / KEY_BYTES_PER_WATCH;
    }

    boolean startsAfter(long revision) {
        return options.start() > revision;
    }

    /**
     * Returns the watch's next batch of events up to the given state, or its final response. This method does not
     * advance the watch, so the caller may discard the result and call again later, for example if it lacks the memory
     * to send it.
     */
    Next peek(StoreState state, long maxBytes) {
        if (unfinished != null) {
            return collect(List.of(unfinished.rest), unfinished.oldest, unfinished.next, maxBytes);
        }
        WatchHistoryCursor.Page page = cursor.read(state);
        // If the watch's revision has been compacted, cancel the watch and tell the client at which revision to resume.
        // Choose a revision that will stay in the history for a while. The oldest revision would not do, because a full
        // history discards it at the next write.
        return page == null
                ? new End(EtcdResponseFactory.watchCanceled(
                        id, state.history().firstLasting(state.limits().historyBytes())))
                : collect(page.revisions(), page.history().oldest(), page.next(), maxBytes);
    }

    /**
     * Collects the events of the given revisions for one watch response. A large response may be split into fragments.
     * Only the last revision's events can overflow the first fragment.
     */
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
                bytes += WatchHistoryCursor.bytesOf(shown);
                if (options.allowsFragments() && bytes > FRAGMENT_BYTES && !events.isEmpty()) {
                    return new Batch(events, revision.subList(i, revision.size()), oldest, next);
                } else if (!options.allowsFragments() && bytes > maxBytes) {
                    return earlier == 0
                            ? new End(EtcdResponseFactory.watchOverflowed(id, event.revision(), maxBytes))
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

    /** Advances the watch past a batch that has been sent. */
    void pass(Batch batch) {
        sentEvents |= !batch.events.isEmpty();
        unfinished = batch.isContinued() ? new Batch(List.of(), batch.rest, batch.oldest, batch.next) : null;
        cursor.moveTo(batch.next);
    }

    /**
     * Ends the current progress notification interval and starts the next. Returns true if a progress notification
     * should be sent, which requires that the watch asked for them, sent no events during the interval, and is up to
     * date with the given state.
     */
    boolean endPeriod(StoreState state) {
        boolean idle = !sentEvents;
        sentEvents = false;
        return idle && options.notifiesProgress() && !startsAfter(state.revision() + 1) && cursor.hasReached(state);
    }
}
