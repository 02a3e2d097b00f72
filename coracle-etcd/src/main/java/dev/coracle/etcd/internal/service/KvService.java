package dev.coracle.etcd.internal.service;

import dev.coracle.etcd.internal.call.Backend;
import dev.coracle.etcd.internal.call.Call;
import dev.coracle.etcd.internal.call.Methods;
import dev.coracle.etcd.internal.wire.KvRequest;
import dev.coracle.etcd.internal.wire.Parsers;
import dev.coracle.etcd.internal.wire.Responses;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.internal.model.Reader;
import dev.coracle.store.internal.model.Reply;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.State;
import dev.coracle.store.internal.model.Validation;
import dev.coracle.store.internal.wire.Wire;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The service {@code KV}. */
public final class KvService {
    private static final String NAME = "etcdserverpb.KV/";

    /** A response is encoded in one piece, and a transaction could read the whole store 128 times. */
    private static final long MAX_READ_BYTES =
            Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 8);

    private final Backend backend;

    public KvService(Backend backend) {
        this.backend = backend;
    }

    public void addTo(Methods methods) {
        methods.unary(NAME + "Range", KvRequest::parseRange, this::single);
        methods.unary(NAME + "Put", KvRequest::parsePut, this::single);
        methods.unary(NAME + "DeleteRange", KvRequest::parseDelete, this::single);
        methods.unary(NAME + "Txn", KvRequest::parseTxn, (request, call) -> run(request, call, this::encode));
        methods.unary(NAME + "Compact", Parsers.number("CompactionRequest", "revision"), this::compact);
    }

    private CompletableFuture<byte[]> single(KvRequest request, Call call) {
        return run(request, call, result -> encode(result.results().get(0)));
    }

    private CompletableFuture<byte[]> run(KvRequest request, Call call, Function<Result.Txn, byte[]> encoder) {
        Op.Txn txn = request.txn();
        if (Validation.mayWrite(txn)) {
            return backend.propose(new Request.Write(txn))
                    .thenApplyAsync(reply -> encoder.apply(((Reply.Ran) reply).result()), call);
        }
        Wire.check(new Request.Read(txn));
        Function<State, byte[]> read = state -> {
            if (!call.isOpen()) {
                throw Status.CANCELLED.asRuntimeException();
            }
            return encoder.apply(Reader.local(MAX_READ_BYTES).read(state, txn));
        };
        return (request.serializable() ? backend.startedState() : backend.latestState())
                .thenApplyAsync(read, readsOneKey(txn) ? call : backend.readers());
    }

    private static boolean readsOneKey(Op.Txn txn) {
        return txn.conditions().isEmpty()
                && txn.success().size() == 1
                && txn.success().get(0) instanceof Op.Get get
                && get.span().isSingle();
    }

    private byte[] encode(Result result) {
        return backend.header(result.revision()).with(Responses.result(result));
    }

    private CompletableFuture<byte[]> compact(long revision, Call call) {
        return backend.propose(new Request.Compact(revision)).thenApply(backend::done);
    }
}
