package dev.coracle.store.internal.client;

import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Reads a span in ascending order of keys, a page after the other at one revision. */
public final class PagedRead {
    /** How often a read of the newest revision begins again after a compaction has overtaken it. */
    private static final int MAX_RESTARTS = 3;

    /** The whole result, and the cluster that gave it. */
    public record Content(long clusterId, Result.Get result) {}

    private final Requests requests;
    private final Op.Get whole;
    private final CompletableFuture<Content> outcome = new CompletableFuture<>();

    // Used by one request's callback after the other.
    private final List<KeyValue> entries = new ArrayList<>();
    private Result.@Nullable Get first;
    private int restarts;

    private PagedRead(Requests requests, Op.Get whole) {
        this.requests = requests;
        this.whole = whole;
    }

    public static CompletableFuture<Content> of(Requests requests, Op.Get get) {
        PagedRead read = new PagedRead(requests, get);
        read.fetch(get);
        return read.outcome;
    }

    private void fetch(Op.Get rest) {
        requests.scheduler()
                .whenDone(
                        requests.ask(new Request.Page(rest)),
                        (reply, failure) -> {
                            if (failure == null) {
                                onPage((Reply.Ran) reply);
                            } else if (Failures.is(StoreException.Kind.COMPACTED, failure)
                                    && whole.revision() <= 0
                                    && restarts++ < MAX_RESTARTS) {
                                entries.clear();
                                first = null;
                                fetch(whole);
                            } else {
                                outcome.completeExceptionally(failure);
                            }
                        },
                        Scheduler.failing(outcome));
    }

    private void onPage(Reply.Ran reply) {
        Result.Get page = (Result.Get) reply.result().results().get(0);
        Result.Get head = first == null ? page : first;
        first = head;
        entries.addAll(page.entries());
        if (!page.more() || entries.size() == whole.limit()) {
            outcome.complete(new Content(
                    reply.clusterId(), new Result.Get(head.revision(), entries, head.count(), page.more())));
            return;
        }
        fetch(whole.withSpan(whole.span().after(entries.get(entries.size() - 1).key()))
                .atRevision(whole.revision() > 0 ? whole.revision() : head.revision())
                .withLimit(whole.limit() > 0 ? whole.limit() - entries.size() : 0));
    }
}
