package dev.coracle.etcd.internal.service;

import dev.coracle.codec.CodecException;
import dev.coracle.etcd.internal.call.Backend;
import dev.coracle.etcd.internal.call.Call;
import dev.coracle.etcd.internal.call.StreamHandler;
import dev.coracle.etcd.internal.watch.Cursor;
import dev.coracle.etcd.internal.wire.Responses;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.RevisionHistory;
import dev.coracle.store.internal.model.StoreState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Streams each leader of an election, and each value that the leader proclaims. An observer that falls behind the
 * retained history skips to the current state.
 */
final class ObserveStream implements StreamHandler {
    private final Backend backend;
    private final Call call;

    /** The election's key range. Null until the request has arrived and this member has caught up. */
    private @Nullable Span queue;

    /** The position in the event history. Null until the current leader has been reported. */
    private @Nullable Cursor cursor;

    private @Nullable KeyValue leader;

    ObserveStream(Backend backend, Call call) {
        this.backend = backend;
        this.call = call;
        call.whenEnded(() -> {
            if (cursor != null) {
                cursor.close();
            }
        });
    }

    @Override
    public void onRequest(byte[] request) throws CodecException {
        Span span = Queues.of(ElectionService.ELECTION_NAME.parse(request));
        call.whenDone(backend.latestState(), unused -> {
            queue = span;
            onReady();
        });
    }

    @Override
    public void onReady() {
        if (queue == null || !call.isReady() || (cursor != null && cursor.isWaiting())) {
            return;
        }
        StoreState state = backend.feed().state();
        Cursor.Page page = cursor == null ? null : cursor.read(state);
        if (cursor != null && page != null) {
            follow(cursor, page);
        } else if (maybeReport(queue, state.history(), state.revision())) {
            cursor = new Cursor(backend.feed(), queue, state.revision() + 1, state, call, this::onReady);
            call.execute(this::onReady);
        }
    }

    private void follow(Cursor current, Cursor.Page page) {
        for (List<Event> events : page.revisions()) {
            long revision = events.get(0).revision();
            current.moveTo(revision);
            if (events.stream().anyMatch(this::matters) && !maybeReport(current.span(), page.history(), revision)) {
                return;
            }
        }
        current.moveTo(page.next());
        if (!current.maybeWait()) {
            call.execute(this::onReady);
        }
    }

    /**
     * Checks whether an event can affect the leader. While there is a leader, only events on its key matter, since
     * later keys queue behind it.
     */
    private boolean matters(Event event) {
        return leader == null || leader.key().equals(event.entry().key());
    }

    /**
     * Reports the leader at a revision if it has changed. Returns false if the report must wait until the call is
     * ready.
     */
    private boolean maybeReport(Span span, RevisionHistory history, long revision) {
        KeyValue first = backend.feed().queues().first(history, revision, span);
        boolean reported = first == null
                || first.equals(leader)
                || (call.isReady() && call.maybeSend(backend.header(revision).with(Responses.leader(first))));
        if (reported) {
            leader = first;
        }
        return reported;
    }
}
