package dev.coracle.etcd.internal.service;

import dev.coracle.codec.CodecException;
import dev.coracle.etcd.internal.call.EtcdCall;
import dev.coracle.etcd.internal.call.LocalStoreBackend;
import dev.coracle.etcd.internal.call.StreamHandler;
import dev.coracle.etcd.internal.wire.EtcdRequestParsers;
import dev.coracle.etcd.internal.wire.EtcdResponse;
import dev.coracle.etcd.internal.wire.EtcdResponseFactory;
import dev.coracle.etcd.internal.wire.RequestParser;
import dev.coracle.store.internal.model.StoreResponse;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Handles a stream of lease renewals. Several renewals may be in progress concurrently, and their responses are sent in
 * order.
 */
final class KeepAliveStream implements StreamHandler {
    private static final RequestParser<Long> LEASE_ID = EtcdRequestParsers.number("LeaseKeepAliveRequest", "ID");
    private static final int MAX_UNANSWERED = 128;

    /**
     * When this many lease renewals are in progress across all streams, each stream may have only one in progress. The
     * store itself does not limit renewals.
     */
    private static final int MAX_UNDER_WAY = 4096;

    private final LocalStoreBackend backend;
    private final EtcdCall call;
    private final AtomicInteger underWay;
    private final Deque<CompletableFuture<EtcdResponse>> unanswered = new ArrayDeque<>();
    private boolean expectsRequest = true;
    private boolean halfClosed;

    /** Creates a handler. All streams share {@code underWay}, the number of renewals that are waiting for the store. */
    KeepAliveStream(LocalStoreBackend backend, EtcdCall call, AtomicInteger underWay) {
        this.backend = backend;
        this.call = call;
        this.underWay = underWay;
    }

    @Override
    public void onRequest(byte[] request) throws CodecException {
        long id = LEASE_ID.parse(request);
        underWay.incrementAndGet();
        // Retry during an election instead of ending the stream, because clients would pause all their renewals before
        // opening a new stream.
        CompletableFuture<EtcdResponse> answer = backend.repeating(() -> renew(id))
                .whenComplete((reply, failure) -> underWay.decrementAndGet())
                .thenApply(this::renewed)
                .exceptionally(LeaseService.ifUnknown(backend, id, 0));
        expectsRequest = false;
        unanswered.addLast(answer);
        call.whenDone(answer, unused -> proceed());
        proceed();
    }

    private CompletableFuture<StoreResponse> renew(long id) {
        return call.isOpen()
                ? backend.renew(id)
                : CompletableFuture.failedFuture(Status.CANCELLED.asRuntimeException());
    }

    private EtcdResponse renewed(StoreResponse reply) {
        StoreResponse.OfLease renewed = (StoreResponse.OfLease) reply;
        // Report at least one second. Leases granted through the Java API may be shorter, and 0 would mean that the
        // lease has expired.
        long ttlSeconds = Math.max(1, renewed.lease().ttl().toSeconds());
        return backend.header(renewed.revision())
                .with(EtcdResponseFactory.lease(renewed.lease().id(), ttlSeconds));
    }

    @Override
    public void onHalfClose() {
        halfClosed = true;
        proceed();
    }

    @Override
    public void onReady() {
        proceed();
    }

    private void proceed() {
        while (call.isReady() && !unanswered.isEmpty() && unanswered.getFirst().isDone()) {
            call.send(unanswered.removeFirst().join());
        }
        if (halfClosed && unanswered.isEmpty()) {
            call.close(Status.OK);
        } else if (!expectsRequest && hasRoom()) {
            expectsRequest = true;
            call.requestNext();
        }
    }

    private boolean hasRoom() {
        return call.isReady() && unanswered.size() < (underWay.get() < MAX_UNDER_WAY ? MAX_UNANSWERED : 1);
    }
}
