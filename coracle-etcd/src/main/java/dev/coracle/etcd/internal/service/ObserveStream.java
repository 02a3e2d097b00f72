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
import dev.coracle.store.internal.model.State;
import org.jspecify.annotations.Nullable;

/** Sends each leader of an election, and each value that it proclaims. An observer behind the history skips to the present. */
final class ObserveStream implements StreamHandler {
    private final Backend backend;
    private final Call call;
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
        Span queue = Queues.of(ElectionService.ELECTION_NAME.parse(request));
        call.whenDone(backend.latestState(), state -> beginAt(state, queue));
    }

    private void beginAt(State state, Span queue) {
        if (call.isOpen()) {
            cursor = new Cursor(backend.feed(), queue, state.revision() + 1, state, call, this::onReady);
            report(Queues.first(state.keys(), queue), state.revision());
            onReady();
        }
    }

    @Override
    public void onReady() {
        Cursor current = cursor;
        if (current == null || current.isWaiting() || !call.isReady()) {
            return;
        }
        State state = backend.feed().state();
        Cursor.Page page = current.read(state);
        if (page == null) {
            beginAt(state, current.span());
            return;
        }
        for (Event event : page.events()) {
            // Later keys queue behind the leader, so only its own events matter while there is one.
            if (leader == null || leader.key().equals(event.entry().key())) {
                report(Queues.first(page.history().keysAt(event.revision()), current.span()), event.revision());
            }
        }
        if (!current.maybeWait()) {
            call.execute(this::onReady);
        }
    }

    private void report(@Nullable KeyValue first, long revision) {
        if (first != null && !first.equals(leader)) {
            call.send(backend.header(revision).with(Responses.leader(first)));
        }
        leader = first;
    }
}
