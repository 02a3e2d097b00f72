package dev.coracle.store.internal.client;

import dev.coracle.Consistency;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads a key range page by page, in ascending key order and at a single revision. */
final class PagedKeyRangeRead {
    /** How many times a read of the latest revision restarts because a later page cannot be read at that revision. */
    private static final int MAX_RESTARTS = 3;

    /** The combined result of all pages, and the ID of the cluster that returned it. */
    record Content(long clusterId, Result.Get result) {}

    private final StoreRequestSender requests;
    private final Op.Get whole;
    private final Consistency consistency;
    private final Receiver<Content> receiver;

    // No locking is needed: the callbacks of the page requests run one at a time.
    private final List<KeyValue> entries = new ArrayList<>();
    private Result.@Nullable Get first;
    private int restarts;

    private PagedKeyRangeRead(
            StoreRequestSender requests, Op.Get whole, Consistency consistency, Receiver<Content> receiver) {
        this.requests = requests;
        this.whole = whole;
        this.consistency = consistency;
        this.receiver = receiver;
    }

    static void start(StoreRequestSender requests, Op.Get get, Consistency consistency, Receiver<Content> receiver) {
        new PagedKeyRangeRead(requests, get, consistency, receiver).fetch(get);
    }

    private void fetch(Op.Get rest) {
        requests.ask(new Request.Page(rest), consistency, (reply, failure) -> {
            if (failure == null) {
                onPage((StoreResponse.Ran) Objects.requireNonNull(reply));
            } else if (lacksRevision(failure) && whole.revision() <= 0 && restarts++ < MAX_RESTARTS) {
                entries.clear();
                first = null;
                fetch(whole);
            } else {
                receiver.accept(null, failure);
            }
        });
    }

    /** The pages of a stale read may come from different members, of which a later one may lag further behind. */
    private boolean lacksRevision(Throwable failure) {
        return StoreExceptionFactory.is(StoreException.Kind.COMPACTED, failure)
                || (consistency == Consistency.STALE
                        && StoreExceptionFactory.is(StoreException.Kind.FUTURE_REVISION, failure));
    }

    private void onPage(StoreResponse.Ran reply) {
        Result.Get page = (Result.Get) reply.result().results().get(0);
        Result.Get head = first == null ? page : first;
        first = head;
        entries.addAll(page.entries());
        if (!page.more() || entries.size() == whole.limit()) {
            receiver.accept(
                    new Content(reply.clusterId(), new Result.Get(head.revision(), entries, head.count(), page.more())),
                    null);
            return;
        }
        fetch(whole.withSpan(whole.span().after(entries.get(entries.size() - 1).key()))
                .atRevision(whole.revision() > 0 ? whole.revision() : head.revision())
                .withLimit(whole.limit() > 0 ? whole.limit() - entries.size() : 0));
    }
}
