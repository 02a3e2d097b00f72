package dev.coracle.etcd.internal.service;

import com.google.protobuf.ByteString;
import dev.coracle.etcd.internal.call.EtcdCall;
import dev.coracle.etcd.internal.call.EtcdErrors;
import dev.coracle.etcd.internal.call.GrpcMethodRegistry;
import dev.coracle.etcd.internal.call.LocalStoreBackend;
import dev.coracle.etcd.internal.wire.EtcdRequestParsers;
import dev.coracle.etcd.internal.wire.EtcdResponse;
import dev.coracle.etcd.internal.wire.EtcdResponseFactory;
import dev.coracle.etcd.internal.wire.RequestParser;
import dev.coracle.etcd.internal.wire.ResponseBodyWriter;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import java.util.concurrent.CompletableFuture;

/** Implements etcd's {@code Election} service. */
public final class ElectionService {
    static final RequestParser<ByteString> ELECTION_NAME = EtcdRequestParsers.bytes("LeaderRequest", "name");

    private static final String NAME = "v3electionpb.Election/";

    private final LocalStoreBackend backend;
    private final RecentLockOwners winners = new RecentLockOwners();
    private final LockQueueWriteLimiter writes = new LockQueueWriteLimiter();

    public ElectionService(LocalStoreBackend backend) {
        this.backend = backend;
    }

    public void addTo(GrpcMethodRegistry methods) {
        methods.unary(NAME + "Campaign", EtcdRequestParsers::queueRequest, this::campaign);
        methods.unary(NAME + "Proclaim", EtcdRequestParsers::proclamation, this::proclaim);
        methods.unary(NAME + "Resign", EtcdRequestParsers::proclamation, this::resign);
        methods.unary(NAME + "Leader", ELECTION_NAME, this::leader);
        methods.stream(NAME + "Observe", call -> new ElectionObserverStream(backend, call));
    }

    private CompletableFuture<EtcdResponse> campaign(EtcdRequestParsers.QueueRequest request, EtcdCall call) {
        return new LockOrElectionWaiter(backend, winners, writes, call, request, true)
                .run()
                .thenApply(won -> backend.header(won.revision()).with(EtcdResponseFactory.elected(won.place())));
    }

    private CompletableFuture<EtcdResponse> proclaim(EtcdRequestParsers.Proclamation request, EtcdCall call) {
        EtcdRequestParsers.LeaderKey place = placeOf(request);
        Op.Put put = Op.put(place.key(), request.value()).withLease(place.lease());
        return backend.runOnce(LockQueueKeys.ifPresent(place).then(put)).thenApply(result -> {
            if (!result.succeeded()) {
                throw EtcdErrors.NOT_ELECTED.asRuntimeException();
            }
            return backend.header(result.revision()).with(ResponseBodyWriter.EMPTY);
        });
    }

    private CompletableFuture<EtcdResponse> resign(EtcdRequestParsers.Proclamation request, EtcdCall call) {
        return backend.runOnce(LockQueueKeys.removal(placeOf(request)))
                .thenApply(result -> backend.header(result.revision()).with(ResponseBodyWriter.EMPTY));
    }

    private static EtcdRequestParsers.LeaderKey placeOf(EtcdRequestParsers.Proclamation request) {
        EtcdRequestParsers.LeaderKey place = request.leader();
        if (place == null) {
            throw EtcdErrors.NO_LEADER_KEY.asRuntimeException();
        }
        return place;
    }

    private CompletableFuture<EtcdResponse> leader(ByteString name, EtcdCall call) {
        call.allowRepetition();
        return backend.latestState()
                .thenApplyAsync(
                        state -> {
                            KeyValue first = backend.feed()
                                    .queues()
                                    .first(state.history(), state.revision(), LockQueueKeys.of(name));
                            if (first == null) {
                                throw EtcdErrors.NOBODY_ELECTED.asRuntimeException();
                            }
                            return backend.header(state.revision()).with(EtcdResponseFactory.leader(first));
                        },
                        call);
    }
}
