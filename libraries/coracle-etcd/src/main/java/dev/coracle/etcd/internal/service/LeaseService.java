package dev.coracle.etcd.internal.service;

import dev.coracle.etcd.internal.call.EtcdCall;
import dev.coracle.etcd.internal.call.GrpcMethodRegistry;
import dev.coracle.etcd.internal.call.LocalStoreBackend;
import dev.coracle.etcd.internal.wire.EtcdRequestParsers;
import dev.coracle.etcd.internal.wire.EtcdResponse;
import dev.coracle.etcd.internal.wire.EtcdResponseFactory;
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

    private final LocalStoreBackend backend;
    private final AtomicInteger renewalsUnderWay = new AtomicInteger();

    public LeaseService(LocalStoreBackend backend) {
        this.backend = backend;
    }

    public void addTo(GrpcMethodRegistry methods) {
        methods.unary(NAME + "LeaseGrant", EtcdRequestParsers::grant, this::grant);
        methods.unary(NAME + "LeaseRevoke", EtcdRequestParsers.number("LeaseRevokeRequest", "ID"), this::revoke);
        methods.unary(NAME + "LeaseTimeToLive", EtcdRequestParsers::inspect, this::timeToLive);
        methods.unary(NAME + "LeaseLeases", bytes -> bytes, (unused, call) -> list(call));
        methods.stream(NAME + "LeaseKeepAlive", call -> new KeepAliveStream(backend, call, renewalsUnderWay));
    }

    private CompletableFuture<EtcdResponse> grant(EtcdRequestParsers.Grant request, EtcdCall call) {
        // toMillis() returns Long.MAX_VALUE instead of overflowing, so the store reliably refuses a TTL that is too
        // large.
        long ttlMillis = TimeUnit.SECONDS.toMillis(Math.max(MIN_TTL_SECONDS, request.ttlSeconds()));
        return backend.once(new Request.Grant(request.id(), ttlMillis)).thenApply(reply -> {
            StoreResponse.OfLease granted = (StoreResponse.OfLease) reply;
            return backend.header(granted.revision())
                    .with(EtcdResponseFactory.lease(
                            granted.lease().id(), granted.lease().ttl().toSeconds()));
        });
    }

    private CompletableFuture<EtcdResponse> revoke(long id, EtcdCall call) {
        return backend.once(new Request.Revoke(id)).thenApply(backend::done);
    }

    private CompletableFuture<EtcdResponse> timeToLive(Request.Inspect request, EtcdCall call) {
        call.allowRepetition();
        return backend.repeating(() -> backend.requests().ask(request))
                .thenApplyAsync(
                        reply -> {
                            StoreResponse.OfLease found = (StoreResponse.OfLease) reply;
                            return backend.header(found.revision()).with(EtcdResponseFactory.timeToLive(found.lease()));
                        },
                        backend.readers())
                .exceptionally(ifUnknown(backend, request.id(), UNKNOWN_LEASE_TTL));
    }

    /**
     * Returns an exception handler that converts a "lease not found" failure into a normal lease response that reports
     * {@code ttlSeconds}. The handler rethrows all other failures.
     */
    static Function<Throwable, EtcdResponse> ifUnknown(LocalStoreBackend backend, long id, long ttlSeconds) {
        return failure -> {
            if (!StoreExceptionFactory.is(StoreException.Kind.LEASE_NOT_FOUND, failure)) {
                throw new CompletionException(failure);
            }
            return backend.header().with(EtcdResponseFactory.lease(id, ttlSeconds));
        };
    }

    private CompletableFuture<EtcdResponse> list(EtcdCall call) {
        call.allowRepetition();
        return backend.latestState()
                .thenApplyAsync(
                        state -> backend.header(state.revision())
                                .with(EtcdResponseFactory.leases(byRemainingTime(state))),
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
