package dev.coracle.etcd.internal.service;

import dev.coracle.etcd.internal.call.Backend;
import dev.coracle.etcd.internal.call.Call;
import dev.coracle.etcd.internal.call.Methods;
import dev.coracle.etcd.internal.wire.Parsers;
import dev.coracle.etcd.internal.wire.Response;
import dev.coracle.etcd.internal.wire.Responses;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.client.StoreExceptionFactory;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.model.StoreState;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/** Implements etcd's {@code Lease} service. */
public final class LeaseService {
    private static final String NAME = "etcdserverpb.Lease/";

    /** The minimum TTL. As in etcd, a shorter TTL is raised to this value. */
    private static final long MIN_TTL_SECONDS = 2;

    private static final long UNKNOWN_LEASE_TTL = -1;

    private final Backend backend;
    private final AtomicInteger renewalsUnderWay = new AtomicInteger();

    public LeaseService(Backend backend) {
        this.backend = backend;
    }

    public void addTo(Methods methods) {
        methods.unary(NAME + "LeaseGrant", Parsers::grant, this::grant);
        methods.unary(NAME + "LeaseRevoke", Parsers.number("LeaseRevokeRequest", "ID"), this::revoke);
        methods.unary(NAME + "LeaseTimeToLive", Parsers::inspect, this::timeToLive);
        methods.unary(NAME + "LeaseLeases", bytes -> bytes, (unused, call) -> list(call));
        methods.stream(NAME + "LeaseKeepAlive", call -> new KeepAliveStream(backend, call, renewalsUnderWay));
    }

    private CompletableFuture<Response> grant(Parsers.Grant request, Call call) {
        // toMillis() returns Long.MAX_VALUE instead of overflowing, so the store reliably refuses a TTL that is too
        // large.
        long ttlMillis = TimeUnit.SECONDS.toMillis(Math.max(MIN_TTL_SECONDS, request.ttlSeconds()));
        return backend.once(new Request.Grant(request.id(), ttlMillis)).thenApply(reply -> {
            StoreResponse.OfLease granted = (StoreResponse.OfLease) reply;
            return backend.header(granted.revision())
                    .with(Responses.lease(
                            granted.lease().id(), granted.lease().ttl().toSeconds()));
        });
    }

    private CompletableFuture<Response> revoke(long id, Call call) {
        return backend.once(new Request.Revoke(id)).thenApply(backend::done);
    }

    private CompletableFuture<Response> timeToLive(Request.Inspect request, Call call) {
        call.allowRepetition();
        return backend.repeating(() -> backend.requests().ask(request))
                .thenApplyAsync(
                        reply -> {
                            StoreResponse.OfLease found = (StoreResponse.OfLease) reply;
                            return backend.header(found.revision()).with(Responses.timeToLive(found.lease()));
                        },
                        backend.readers())
                .exceptionally(ifUnknown(backend, request.id(), UNKNOWN_LEASE_TTL));
    }

    /**
     * Returns an exception handler that converts a "lease not found" failure into a normal lease response that reports
     * {@code ttlSeconds}. The handler rethrows all other failures.
     */
    static Function<Throwable, Response> ifUnknown(Backend backend, long id, long ttlSeconds) {
        return failure -> {
            if (!StoreExceptionFactory.is(StoreException.Kind.LEASE_NOT_FOUND, failure)) {
                throw new CompletionException(failure);
            }
            return backend.header().with(Responses.lease(id, ttlSeconds));
        };
    }

    private CompletableFuture<Response> list(Call call) {
        call.allowRepetition();
        return backend.latestState()
                .thenApplyAsync(
                        state -> backend.header(state.revision()).with(Responses.leases(byRemainingTime(state))),
                        backend.readers());
    }

    /** Returns the lease IDs sorted by remaining time, as etcd does. */
    private List<Long> byRemainingTime(StoreState state) {
        // Compute each remaining time once, so that the order does not change during the sort.
        return state.leases().values().stream()
                .map(lease -> Map.entry(lease.id(), backend.remaining(lease)))
                .sorted(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .toList();
    }
}
