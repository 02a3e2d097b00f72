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
import dev.coracle.store.internal.model.History;
import dev.coracle.store.internal.model.State;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Sends each leader of an election, and each value that it proclaims. An observer behind the history skips to the present. */
final class ObserveStream implements StreamHandler {
    private final Backend backend;
    private final Call call;

    /** Null until the request has come, and this member has caught up. */
    private @Nullable Span queue;

    /** Null until the present leader has been reported. */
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
        State state = backend.feed().state();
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

    /** Later keys queue behind the leader, so only its own events matter while there is one. */
    private boolean matters(Event event) {
        return leader == null || leader.key().equals(event.entry().key());
    }

    /** Reports the leader of a revision if it is news. Returns false if that must wait until the call is ready. */
    private boolean maybeReport(Span span, History history, long revision) {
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
