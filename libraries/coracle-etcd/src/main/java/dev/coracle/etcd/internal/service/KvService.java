package dev.coracle.etcd.internal.service;

import dev.coracle.etcd.internal.call.EtcdCall;
import dev.coracle.etcd.internal.call.GrpcMethodRegistry;
import dev.coracle.etcd.internal.call.LocalStoreBackend;
import dev.coracle.etcd.internal.wire.EtcdRequestParsers;
import dev.coracle.etcd.internal.wire.EtcdResponse;
import dev.coracle.etcd.internal.wire.EtcdResponseFactory;
import dev.coracle.etcd.internal.wire.KvRequest;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.ReadAndConditionExecutor;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreRequestValidator;
import dev.coracle.store.internal.model.StoreResponse;
import dev.coracle.store.internal.model.StoreState;
import dev.coracle.store.internal.wire.Wire;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/** Implements etcd's {@code KV} service. */
public final class KvService {
    private static final String NAME = "etcdserverpb.KV/";

    private static final int SHORT_READ_KEYS = 256;

    /** The read that {@code etcdctl endpoint health} performs. */
    private static final Op.Txn PROBE = Op.all(Op.get(Span.of("health")));

    private final LocalStoreBackend backend;
    private final long maxReadBytes;

    /**
     * Creates the service.
     *
     * @param maxReadBytes the maximum size of a read's result; without it, a transaction could read the whole store 128
     *     times
     */
    public KvService(LocalStoreBackend backend, long maxReadBytes) {
        this.backend = backend;
        this.maxReadBytes = maxReadBytes;
    }

    public void addTo(GrpcMethodRegistry methods) {
        methods.unary(NAME + "Range", KvRequest::parseRange, this::single);
        methods.stream(
                NAME + "RangeStream",
                call -> new RangeStream(backend, call, request -> run(request, call, this::onlyChunk)));
        methods.unary(NAME + "Put", KvRequest::parsePut, this::single);
        methods.unary(NAME + "DeleteRange", KvRequest::parseDelete, this::single);
        methods.unary(NAME + "Txn", KvRequest::parseTxn, (request, call) -> run(request, call, this::respond));
        methods.unary(NAME + "Compact", EtcdRequestParsers.number("CompactionRequest", "revision"), this::compact);
    }

    private CompletableFuture<EtcdResponse> single(KvRequest request, EtcdCall call) {
        return run(request, call, result -> respond(result.results().get(0)));
    }

    private CompletableFuture<EtcdResponse> run(
            KvRequest request, EtcdCall call, Function<Result.Txn, EtcdResponse> responder) {
        Op.Txn txn = request.txn();
        if (StoreRequestValidator.mayWrite(txn)) {
            Request.Write write = new Request.Write(txn);
            return (mayReturnMany(txn) ? backend.propose(write) : backend.once(write))
                    .thenApplyAsync(reply -> responder.apply(((StoreResponse.Ran) reply).result()), call);
        }
        Wire.check(new Request.Read(txn));
        call.allowRepetition();
        if (txn.equals(PROBE)) {
            call.connection().beginProbe();
        }
        Function<StoreState, EtcdResponse> read = state -> {
            if (!call.isOpen()) {
                throw Status.CANCELLED.asRuntimeException();
            }
            return responder.apply(ReadAndConditionExecutor.local(maxReadBytes).read(state, txn));
        };
        return (request.serializable() ? backend.startedState() : backend.latestState())
                .thenCompose(state -> CompletableFuture.supplyAsync(
                        () -> read.apply(state), isShort(txn, state) ? call : backend.readers()));
    }

    /**
     * Checks whether an operation may return many entries. Such an operation should not run in a client session,
     * because sessions cache their results, and large results would evict other clients' sessions.
     */
    private static boolean mayReturnMany(Op op) {
        if (op instanceof Op.Txn txn) {
            return Stream.concat(txn.success().stream(), txn.failure().stream()).anyMatch(KvService::mayReturnMany);
        } else if (op instanceof Op.Get get) {
            return !get.span().isSingle() && get.limit() != 1;
        }
        return op instanceof Op.Delete delete
                && delete.returnsPrevious()
                && !delete.span().isSingle();
    }

    /**
     * Checks whether a read covers so few keys that it should run immediately, instead of waiting in the queue for long
     * reads. For example, an etcd client's mutex makes such a read to list the lock's waiters.
     */
    private static boolean isShort(Op.Txn txn, StoreState state) {
        return txn.conditions().isEmpty()
                && txn.success().size() == 1
                && txn.success().get(0) instanceof Op.Get get
                && (get.span().isSingle()
                        || (get.revision() <= 0
                                && get.sort() != Op.Get.Sort.VALUE
                                && state.keys().ascending(get.span()).size() <= SHORT_READ_KEYS));
    }

    private EtcdResponse onlyChunk(Result.Txn result) {
        return EtcdResponseFactory.lastChunk(
                backend.header(result.revision()), (Result.Get) result.results().get(0));
    }

    private EtcdResponse respond(Result result) {
        return backend.header(result.revision()).with(EtcdResponseFactory.result(result));
    }

    private CompletableFuture<EtcdResponse> compact(long revision, EtcdCall call) {
        return backend.once(new Request.Compact(revision)).thenApply(backend::done);
    }
}
