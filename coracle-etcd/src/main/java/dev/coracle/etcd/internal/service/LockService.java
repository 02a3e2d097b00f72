package dev.coracle.etcd.internal.service;

import com.google.protobuf.ByteString;
import dev.coracle.etcd.internal.call.Backend;
import dev.coracle.etcd.internal.call.Call;
import dev.coracle.etcd.internal.call.Methods;
import dev.coracle.etcd.internal.wire.Body;
import dev.coracle.etcd.internal.wire.Parsers;
import dev.coracle.etcd.internal.wire.Response;
import dev.coracle.etcd.internal.wire.Responses;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import java.util.concurrent.CompletableFuture;

/** Implements etcd's {@code Lock} service. */
public final class LockService {
    private static final String NAME = "v3lockpb.Lock/";

    private final Backend backend;
    private final Winners winners = new Winners();
    private final QueueWrites writes = new QueueWrites();

    public LockService(Backend backend) {
        this.backend = backend;
    }

    public void addTo(Methods methods) {
        methods.unary(NAME + "Lock", Parsers::queueRequest, this::lock);
        methods.unary(NAME + "Unlock", Parsers.bytes("UnlockRequest", "key"), this::unlock);
    }

    private CompletableFuture<Response> lock(Parsers.QueueRequest request, Call call) {
        return new Contender(backend, winners, writes, call, request, false)
                .run()
                .thenApply(won -> backend.header(won.revision())
                        .with(Responses.locked(won.place().key())));
    }

    private CompletableFuture<Response> unlock(ByteString key, Call call) {
        return backend.runOnce(Op.all(Op.delete(Span.of(key))))
                .thenApply(result -> backend.header(result.revision()).with(Body.EMPTY));
    }
}
