package dev.coracle.etcd.internal.service;

import com.google.protobuf.ByteString;
import dev.coracle.etcd.internal.call.EtcdCall;
import dev.coracle.etcd.internal.call.GrpcMethodRegistry;
import dev.coracle.etcd.internal.call.LocalStoreBackend;
import dev.coracle.etcd.internal.wire.EtcdRequestParsers;
import dev.coracle.etcd.internal.wire.EtcdResponse;
import dev.coracle.etcd.internal.wire.EtcdResponseFactory;
import dev.coracle.etcd.internal.wire.ResponseBodyWriter;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import java.util.concurrent.CompletableFuture;

/** Implements etcd's {@code Lock} service. */
public final class LockService {
    private static final String NAME = "v3lockpb.Lock/";

    private final LocalStoreBackend backend;
    private final RecentLockOwners winners = new RecentLockOwners();
    private final LockQueueWriteLimiter writes = new LockQueueWriteLimiter();

    public LockService(LocalStoreBackend backend) {
        this.backend = backend;
    }

    public void addTo(GrpcMethodRegistry methods) {
        methods.unary(NAME + "Lock", EtcdRequestParsers::queueRequest, this::lock);
        methods.unary(NAME + "Unlock", EtcdRequestParsers.bytes("UnlockRequest", "key"), this::unlock);
    }

    private CompletableFuture<EtcdResponse> lock(EtcdRequestParsers.QueueRequest request, EtcdCall call) {
        return new LockOrElectionWaiter(backend, winners, writes, call, request, false)
                .run()
                .thenApply(won -> backend.header(won.revision())
                        .with(EtcdResponseFactory.locked(won.place().key())));
    }

    private CompletableFuture<EtcdResponse> unlock(ByteString key, EtcdCall call) {
        return backend.runOnce(Op.all(Op.delete(Span.of(key))))
                .thenApply(result -> backend.header(result.revision()).with(ResponseBodyWriter.EMPTY));
    }
}
