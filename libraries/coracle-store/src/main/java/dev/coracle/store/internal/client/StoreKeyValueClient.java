package dev.coracle.store.internal.client;

import dev.coracle.Consistency;
import dev.coracle.RequestObserver;
import dev.coracle.store.Event;
import dev.coracle.store.Keys;
import dev.coracle.store.Lease;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.Watch;
import dev.coracle.store.internal.model.LockAndMapKeyNaming;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreRequestValidator;
import dev.coracle.store.internal.model.StoreResponse;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Implements {@link Keys} by sending requests to the cluster. The application and the built-in structures, such as maps
 * and counters, use separate instances.
 */
public final class StoreKeyValueClient implements Keys {
    private final StoreRequestSender requests;
    private final WatchManager watches;
    private final boolean forApplication;
    private final StoreCallTracer traces;
    private final Consistency consistency;

    private StoreKeyValueClient(
            StoreRequestSender requests,
            WatchManager watches,
            boolean forApplication,
            StoreCallTracer traces,
            Consistency consistency) {
        this.consistency = consistency;
        this.traces = traces;
        this.requests = requests;
        this.watches = watches;
        this.forApplication = forApplication;
    }

    /** Returns an instance for the application. Callbacks on this instance's futures may block. */
    public static Keys forApplication(StoreRequestSender requests, WatchManager watches) {
        return new StoreKeyValueClient(requests, watches, true, requests.traces(), Consistency.LINEARIZABLE);
    }

    /**
     * Returns an instance for the store's built-in data structures, such as maps and counters. The futures of this
     * instance complete on the store's internal threads.
     */
    public static Keys forStructures(StoreRequestSender requests, WatchManager watches) {
        return new StoreKeyValueClient(requests, watches, false, requests.traces(), Consistency.LINEARIZABLE);
    }

    /**
     * Returns an instance for listing locks. Its reads are not traced, because status pages list the locks regularly
     * and each listing would produce many traces.
     */
    public static Keys forDirectory(StoreRequestSender requests, WatchManager watches) {
        return new StoreKeyValueClient(
                requests, watches, false, new StoreCallTracer(null, requests.scheduler()), Consistency.LINEARIZABLE);
    }

    @Override
    public Keys withConsistency(Consistency value) {
        return new StoreKeyValueClient(
                requests, watches, forApplication, traces, Objects.requireNonNull(value, "consistency"));
    }

    private <T, R> CompletableFuture<R> result(CompletableFuture<T> reply, Function<T, R> function) {
        CompletableFuture<R> result = requests.scheduler().map(reply, function);
        return forApplication ? requests.scheduler().forApplication(result) : result;
    }

    @Override
    public CompletableFuture<Result.Get> get(Op.Get get) {
        return get.sort() == Op.Get.Sort.KEY && !get.descending()
                ? result(
                        traces.of(RequestObserver.Kind.QUERY, () -> PagedKeyRangeRead.of(requests, get, consistency)),
                        PagedKeyRangeRead.Content::result)
                : only(
                        traces.of(
                                RequestObserver.Kind.QUERY,
                                () -> requests.ask(new Request.Read(Op.all(get)), consistency)),
                        Result.Get.class);
    }

    @Override
    public CompletableFuture<Result.Put> put(Op.Put put) {
        return only(write(Op.all(put)), Result.Put.class);
    }

    @Override
    public CompletableFuture<Result.Delete> delete(Op.Delete delete) {
        return only(write(Op.all(delete)), Result.Delete.class);
    }

    @Override
    public CompletableFuture<Result.Txn> txn(Op.Txn txn) {
        try {
            // Validate first: this limits the nesting depth, and mayWrite() below is recursive.
            StoreRequestValidator.check(new Request.Write(txn));
        } catch (StoreException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
        return result(
                StoreRequestValidator.mayWrite(txn) ? write(txn) : ask(new Request.Read(txn)),
                reply -> ((StoreResponse.Ran) reply).result());
    }

    private CompletableFuture<StoreResponse> write(Op.Txn txn) {
        return once(new Request.Write(txn));
    }

    private CompletableFuture<StoreResponse> once(Request.Command command) {
        return traces.of(RequestObserver.Kind.COMMAND, () -> requests.once(command, requests.timeout()));
    }

    private CompletableFuture<StoreResponse> ask(Request.Question question) {
        return traces.of(RequestObserver.Kind.QUERY, () -> requests.ask(question));
    }

    private <T extends Result> CompletableFuture<T> only(CompletableFuture<StoreResponse> ran, Class<T> type) {
        return result(
                ran,
                reply ->
                        type.cast(((StoreResponse.Ran) reply).result().results().get(0)));
    }

    @Override
    public CompletableFuture<Long> compact(long revision) {
        return result(once(new Request.Compact(revision)), StoreKeyValueClient::revisionOf);
    }

    @Override
    public CompletableFuture<Lease> grant(Duration ttl) {
        return result(
                once(new Request.Grant(0, StoreRequestValidator.ttlMillis("ttl", ttl))), StoreKeyValueClient::leaseOf);
    }

    @Override
    public CompletableFuture<Lease> renew(long lease) {
        return result(once(new Request.Renew(lease)), StoreKeyValueClient::leaseOf);
    }

    @Override
    public CompletableFuture<Long> revoke(long lease) {
        return result(once(new Request.Revoke(lease)), StoreKeyValueClient::revisionOf);
    }

    @Override
    public CompletableFuture<Lease> lease(long lease) {
        return result(ask(new Request.Inspect(lease, true)), StoreKeyValueClient::leaseOf);
    }

    private static long revisionOf(StoreResponse reply) {
        return ((StoreResponse.Done) reply).revision();
    }

    private static Lease leaseOf(StoreResponse reply) {
        return ((StoreResponse.OfLease) reply).lease();
    }

    @Override
    public Watch watch(Span span, long fromRevision, Consumer<List<Event>> listener) {
        if (span.isEmpty() || span.key().isEmpty()) {
            throw new IllegalArgumentException(
                    "span: " + LockAndMapKeyNaming.quote(span.key()) + " to " + LockAndMapKeyNaming.quote(span.end())
                            + " must begin with a key that is not empty, and end after it");
        }
        if (fromRevision <= 0) {
            throw new IllegalArgumentException("fromRevision: " + fromRevision + " must be greater than 0");
        }
        return watches.follow(span, fromRevision, Objects.requireNonNull(listener, "listener"));
    }
}
