package dev.coracle.etcd.internal.service;

import com.google.protobuf.ByteString;
import dev.coracle.etcd.internal.call.Backend;
import dev.coracle.etcd.internal.call.Call;
import dev.coracle.etcd.internal.call.Errors;
import dev.coracle.etcd.internal.call.Methods;
import dev.coracle.etcd.internal.wire.Body;
import dev.coracle.etcd.internal.wire.Parser;
import dev.coracle.etcd.internal.wire.Parsers;
import dev.coracle.etcd.internal.wire.Response;
import dev.coracle.etcd.internal.wire.Responses;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import java.util.concurrent.CompletableFuture;

/** Implements etcd's {@code Election} service. */
public final class ElectionService {
    static final Parser<ByteString> ELECTION_NAME = Parsers.bytes("LeaderRequest", "name");

    private static final String NAME = "v3electionpb.Election/";

    private final Backend backend;
    private final Winners winners = new Winners();
    private final QueueWrites writes = new QueueWrites();

    public ElectionService(Backend backend) {
        this.backend = backend;
    }

    public void addTo(Methods methods) {
        methods.unary(NAME + "Campaign", Parsers::queueRequest, this::campaign);
        methods.unary(NAME + "Proclaim", Parsers::proclamation, this::proclaim);
        methods.unary(NAME + "Resign", Parsers::proclamation, this::resign);
        methods.unary(NAME + "Leader", ELECTION_NAME, this::leader);
        methods.stream(NAME + "Observe", call -> new ObserveStream(backend, call));
    }

    private CompletableFuture<Response> campaign(Parsers.QueueRequest request, Call call) {
        return new Contender(backend, winners, writes, call, request, true)
                .run()
                .thenApply(won -> backend.header(won.revision()).with(Responses.elected(won.place())));
    }

    private CompletableFuture<Response> proclaim(Parsers.Proclamation request, Call call) {
        Parsers.LeaderKey place = placeOf(request);
        Op.Put put = Op.put(place.key(), request.value()).withLease(place.lease());
        return backend.runOnce(Queues.ifPresent(place).then(put)).thenApply(result -> {
            if (!result.succeeded()) {
                throw Errors.NOT_ELECTED.asRuntimeException();
            }
            return backend.header(result.revision()).with(Body.EMPTY);
        });
    }

    private CompletableFuture<Response> resign(Parsers.Proclamation request, Call call) {
        return backend.runOnce(Queues.removal(placeOf(request)))
                .thenApply(result -> backend.header(result.revision()).with(Body.EMPTY));
    }

    private static Parsers.LeaderKey placeOf(Parsers.Proclamation request) {
        Parsers.LeaderKey place = request.leader();
        if (place == null) {
            throw Errors.NO_LEADER_KEY.asRuntimeException();
        }
        return place;
    }

    private CompletableFuture<Response> leader(ByteString name, Call call) {
        call.allowRepetition();
        return backend.latestState()
                .thenApplyAsync(
                        state -> {
                            KeyValue first =
                                    backend.feed().queues().first(state.history(), state.revision(), Queues.of(name));
                            if (first == null) {
                                throw Errors.NOBODY_ELECTED.asRuntimeException();
                            }
                            return backend.header(state.revision()).with(Responses.leader(first));
                        },
                        call);
    }
}
