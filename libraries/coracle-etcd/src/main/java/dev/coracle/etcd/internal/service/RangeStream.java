package dev.coracle.etcd.internal.service;

import dev.coracle.codec.CodecException;
import dev.coracle.etcd.internal.call.EtcdCall;
import dev.coracle.etcd.internal.call.EtcdErrors;
import dev.coracle.etcd.internal.call.LocalStoreBackend;
import dev.coracle.etcd.internal.call.StreamHandler;
import dev.coracle.etcd.internal.wire.EtcdResponse;
import dev.coracle.etcd.internal.wire.EtcdResponseFactory;
import dev.coracle.etcd.internal.wire.KvRequest;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.internal.model.ReadAndConditionExecutor;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreState;
import dev.coracle.store.internal.wire.Wire;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Streams a key range in chunks, as fast as the client reads them. It retains no store state between chunks, so a slow
 * client costs no memory. As in etcd, the call fails if its revision is compacted in the meantime.
 */
final class RangeStream implements StreamHandler {
    private final LocalStoreBackend backend;
    private final EtcdCall call;

    /** Reads a whole key range without splitting it. */
    private final Function<KvRequest, CompletableFuture<EtcdResponse>> wholeRange;

    /**
     * The read operation for the part of the range that has not been sent. Null until the request has arrived and this
     * member has caught up.
     */
    private Op.@Nullable Get rest;

    private boolean requested;
    private boolean chunkScheduled;
    private long headerRevision;
    private long sentEntries;

    RangeStream(
            LocalStoreBackend backend, EtcdCall call, Function<KvRequest, CompletableFuture<EtcdResponse>> wholeRange) {
        this.wholeRange = wholeRange;
        this.backend = backend;
        this.call = call;
    }

    @Override
    public void onRequest(byte[] bytes) throws CodecException {
        requested = true;
        KvRequest request = KvRequest.parseRange(bytes);
        Wire.check(new Request.Read(request.txn()));
        Op.Get get = (Op.Get) request.txn().success().get(0);
        boolean byKey = get.sort() == Op.Get.Sort.KEY;
        if (get.descending() || (!byKey && KvRequest.namesOrder(bytes))) {
            call.close(Status.UNIMPLEMENTED.withDescription("RangeStream does not support custom sort orders"));
        } else if (!get.created().equals(Op.Get.Bounds.NONE) || !get.modified().equals(Op.Get.Bounds.NONE)) {
            call.close(Status.UNIMPLEMENTED.withDescription("RangeStream does not support revision filters"));
        } else if (!byKey) {
            // The results are not sorted by key, so send the whole range as one chunk. Splitting requires key order,
            // because each chunk resumes after the last key of the previous chunk.
            call.whenDone(
                    wholeRange.apply(request),
                    response -> call.close(
                            call.maybeSend(response)
                                    ? Status.OK
                                    : Status.UNAVAILABLE.withDescription(
                                            "there is no buffer space for the response; try again")));
        } else {
            call.whenDone(request.serializable() ? backend.startedState() : backend.latestState(), state -> {
                headerRevision = state.revision();
                rest = get.revision() > 0 ? get : get.atRevision(headerRevision);
                // Read the first chunk from the store state that was just fetched. If the store keeps little history, a
                // newer state may already have discarded the requested revision.
                maybeSendChunk(state);
            });
        }
    }

    @Override
    public void onHalfClose() {
        if (!requested) {
            call.close(EtcdErrors.NO_REQUEST);
        }
    }

    @Override
    public void onReady() {
        if (!chunkScheduled) {
            chunkScheduled = true;
            call.execute(() -> {
                chunkScheduled = false;
                maybeSendChunk(backend.feed().state());
            });
        }
    }

    private void maybeSendChunk(StoreState state) {
        Op.Get get = rest;
        if (get == null || !call.isReady()) {
            return;
        }
        Result.Get page = (Result.Get) ReadAndConditionExecutor.paged()
                .read(state, Op.all(get))
                .results()
                .get(0);
        List<KeyValue> entries = page.entries();
        if (!page.more() || entries.size() == get.limit()) {
            Result.Get last = new Result.Get(headerRevision, entries, sentEntries + page.count(), page.more());
            if (call.maybeSend(EtcdResponseFactory.lastChunk(backend.header(headerRevision), last))) {
                call.close(Status.OK);
            }
        } else if (call.maybeSend(EtcdResponseFactory.chunk(entries))) {
            sentEntries += entries.size();
            rest = get.withSpan(get.span().after(entries.get(entries.size() - 1).key()))
                    .withLimit(Math.max(0, get.limit() - entries.size()));
            onReady();
        }
    }
}
