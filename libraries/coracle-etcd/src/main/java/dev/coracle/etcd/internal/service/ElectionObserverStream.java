package dev.coracle.etcd.internal.service;

import dev.coracle.codec.CodecException;
import dev.coracle.etcd.internal.call.EtcdCall;
import dev.coracle.etcd.internal.call.LocalStoreBackend;
import dev.coracle.etcd.internal.call.StreamHandler;
import dev.coracle.etcd.internal.watch.WatchHistoryCursor;
import dev.coracle.etcd.internal.wire.EtcdResponseFactory;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.RevisionHistory;
import dev.coracle.store.internal.model.StoreState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serves etcd's {@code Observe} call, which streams each winner of a client election and each value that the winner
 * publishes. An observer that falls behind the retained history skips to the current state.
 */
final class ElectionObserverStream implements StreamHandler {
    private final LocalStoreBackend backend;
    private final EtcdCall call;

    /**
     * The key range of the election's candidates. Null until the request has arrived and this member has the store's
     * latest state.
     */
    private @Nullable Span queue;

    /**
     * This stream's position in the store's event history. Null until the current leader of the clients' election (not
     * the Raft leader) has been sent to the client.
     */
    private @Nullable WatchHistoryCursor cursor;

    private @Nullable KeyValue leader;

    ElectionObserverStream(LocalStoreBackend backend, EtcdCall call) {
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
        Span span = LockQueueKeys.of(ElectionService.ELECTION_NAME.parse(request));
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
        WatchHistoryCursor.Page page = cursor == null ? null : cursor.read(state);
        if (cursor != null && page != null) {
            follow(cursor, page);
        } else if (maybeReport(queue, state.history(), state.revision())) {
            cursor = new WatchHistoryCursor(backend.feed(), queue, state.revision() + 1, state, call, this::onReady);
            call.execute(this::onReady);
        }
    }

    private void follow(WatchHistoryCursor current, WatchHistoryCursor.Page page) {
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
     * Returns whether an event can change the election's leader or its value. While there is a leader, only events on
     * the leader's key can, because other candidates wait behind it.
     */
    private boolean matters(Event event) {
        return leader == null || leader.key().equals(event.entry().key());
    }

    /**
     * Sends the client the election's leader as of {@code revision}, unless that leader and value were sent last.
     * Returns false if the call cannot accept a response now.
     */
    private boolean maybeReport(Span span, RevisionHistory history, long revision) {
        KeyValue first = backend.feed().queues().first(history, revision, span);
        boolean reported = first == null
                || first.equals(leader)
                || (call.isReady() && call.maybeSend(backend.header(revision).with(EtcdResponseFactory.leader(first))));
        if (reported) {
            leader = first;
        }
        return reported;
    }
}
