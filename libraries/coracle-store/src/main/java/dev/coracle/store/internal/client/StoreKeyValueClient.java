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
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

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

    @Override
    public CompletableFuture<Result.Get> get(Op.Get get) {
        if (get.sort() != Op.Get.Sort.KEY || get.descending()) {
            return ask(new Request.Read(Op.all(get)), consistency, reply -> (Result.Get) onlyResultOf(reply));
        } else if (get.span().isSingle()) {
            return ask(new Request.Page(get), consistency, reply -> (Result.Get) onlyResultOf(reply));
        }
        return call(
                RequestObserver.Kind.QUERY,
                receiver -> PagedKeyRangeRead.start(requests, get, consistency, receiver),
                PagedKeyRangeRead.Content::result);
    }

    @Override
    public CompletableFuture<Result.Put> put(Op.Put put) {
        return once(new Request.Write(Op.all(put)), reply -> (Result.Put) onlyResultOf(reply));
    }

    @Override
    public CompletableFuture<Result.Delete> delete(Op.Delete delete) {
        return once(new Request.Write(Op.all(delete)), reply -> (Result.Delete) onlyResultOf(reply));
    }

    @Override
    public CompletableFuture<Result.Txn> txn(Op.Txn txn) {
        try {
            // Validate first: this limits the nesting depth, and mayWrite() below is recursive.
            StoreRequestValidator.check(new Request.Write(txn));
        } catch (StoreException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
        return StoreRequestValidator.mayWrite(txn)
                ? once(new Request.Write(txn), StoreKeyValueClient::resultOf)
                : ask(new Request.Read(txn), Consistency.LINEARIZABLE, StoreKeyValueClient::resultOf);
    }

    @Override
    public CompletableFuture<Long> compact(long revision) {
        return once(new Request.Compact(revision), StoreKeyValueClient::revisionOf);
    }

    @Override
    public CompletableFuture<Lease> grant(Duration ttl) {
        return once(new Request.Grant(0, StoreRequestValidator.ttlMillis("ttl", ttl)), StoreKeyValueClient::leaseOf);
    }

    @Override
    public CompletableFuture<Lease> renew(long lease) {
        return once(new Request.Renew(lease), StoreKeyValueClient::leaseOf);
    }

    @Override
    public CompletableFuture<Long> revoke(long lease) {
        return once(new Request.Revoke(lease), StoreKeyValueClient::revisionOf);
    }

    @Override
    public CompletableFuture<Lease> lease(long lease) {
        return ask(new Request.Inspect(lease, true), Consistency.LINEARIZABLE, StoreKeyValueClient::leaseOf);
    }

    private <R> CompletableFuture<R> once(Request.Command command, Function<StoreResponse, R> function) {
        return call(
                RequestObserver.Kind.COMMAND,
                receiver -> requests.once(command, requests.timeout(), receiver),
                function);
    }

    private <R> CompletableFuture<R> ask(
            Request.Question question, Consistency wanted, Function<StoreResponse, R> function) {
        return call(RequestObserver.Kind.QUERY, receiver -> requests.ask(question, wanted, receiver), function);
    }

    /** Starts a traced request, and returns a future of the function's result for its response. */
    private <T, R> CompletableFuture<R> call(
            RequestObserver.Kind kind, Consumer<Receiver<T>> request, Function<T, R> function) {
        CompletableFuture<R> result = forApplication ? requests.scheduler().newResult() : new CompletableFuture<>();
        return traces.of(kind, () -> {
            request.accept(new ResultReceiver<>(result, function, StoreCallTrace.current() != null));
            return result;
        });
    }

    /** Completes a future with a function's result for a response. */
    private record ResultReceiver<T, R>(CompletableFuture<R> result, Function<T, R> function, boolean traced)
            implements Receiver<T> {
        @Override
        public void accept(@Nullable T reply, @Nullable Throwable failure) {
            R value = reply == null ? null : function.apply(reply);
            Throwable wrapped = failure == null ? null : new CompletionException(failure);
            if (result instanceof StoreResultFuture<R> shown) {
                shown.adopt(value, wrapped);
            } else {
                Receiver.complete(result, value, wrapped);
            }
        }

        @Override
        public boolean runsInline() {
            // Ending a trace calls the application's observer.
            return result instanceof StoreResultFuture && !traced;
        }
    }

    private static Result.Txn resultOf(StoreResponse reply) {
        return ((StoreResponse.Ran) reply).result();
    }

    private static Result onlyResultOf(StoreResponse reply) {
        return resultOf(reply).results().get(0);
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
