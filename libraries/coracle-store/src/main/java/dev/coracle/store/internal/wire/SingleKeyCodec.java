package dev.coracle.store.internal.wire;

import static dev.coracle.codec.internal.ProtobufOutput.varintSize;
import static dev.coracle.store.internal.wire.StoreMessageEnvelope.KIND;
import static dev.coracle.store.internal.wire.StoreMessageEnvelope.NUMBERS;
import static dev.coracle.store.internal.wire.StoreMessageEnvelope.RESULT;
import static dev.coracle.store.internal.wire.StoreMessageEnvelope.TXN;

import com.google.protobuf.ByteString;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Op;
import dev.coracle.store.Result;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A shortcut for the most frequent messages: a put or a get of one key without options, and their replies. It produces
 * the same bytes and values as the general codecs, which handle up to seven nested messages for each of them. Every
 * method returns null for any other message, including one with an unknown, repeated or malformed field.
 */
final class SingleKeyCodec {
    /** The field numbers of a get and a put, in both {@code RequestOp} and {@code ResponseOp}. */
    private static final int GET = 1;

    private static final int PUT = 2;

    private SingleKeyCodec() {}

    static byte @Nullable [] encode(Request request) {
        if (request instanceof Request.Write write
                && write.txn().conditions().isEmpty()
                && write.txn().failure().isEmpty()
                && write.txn().success().size() == 1
                && write.txn().success().get(0) instanceof Op.Put put
                && put.equals(Op.put(put.key(), put.value()))) {
            return encode(RequestCodec.WRITE, PUT, put.key(), put.value());
        }
        return request instanceof Request.Page page
                        && page.get().span().isSingle()
                        && page.get().equals(Op.get(page.get().span()))
                ? encode(RequestCodec.PAGE, GET, page.get().span().key(), ByteString.EMPTY)
                : null;
    }

    private static byte[] encode(int kind, int field, ByteString key, ByteString value) {
        int body = Math.addExact(sizeOf(key), sizeOf(value));
        int operation = nested(body);
        int txn = nested(operation);
        FieldCursor out = new FieldCursor(new byte[sizeOf(kind) + nested(txn)]);
        out.put(KIND, kind).head(TXN, txn).head(2, operation).head(field, body);
        return out.put(1, key).put(2, value).array();
    }

    static @Nullable Request decodeRequest(byte[] bytes) {
        FieldCursor in = new FieldCursor(bytes);
        long kind = in.number(KIND);
        Request request = null;
        if (kind == RequestCodec.WRITE && in.enterLast(TXN) && in.enterLast(2) && in.enterLast(PUT)) {
            request = new Request.Write(new Op.Txn(List.of(), List.of(Op.put(in.bytes(1), in.bytes(2))), List.of()));
        } else if (kind == RequestCodec.PAGE && in.enterLast(TXN) && in.enterLast(2) && in.enterLast(GET)) {
            request = new Request.Page(Op.get(Span.of(in.bytes(1))));
        }
        return in.isAt(bytes.length) ? request : null;
    }

    static byte @Nullable [] encode(StoreResponse.Ran ran) {
        Result.Txn txn = ran.result();
        Result only = txn.results().size() == 1 ? txn.results().get(0) : null;
        if (only == null || only.revision() != txn.revision() || !txn.succeeded() || ran.clusterId() == 0) {
            return null;
        } else if (only instanceof Result.Put put && put.previous() == null) {
            return beginReply(ran, PUT, 0).array();
        } else if (!(only instanceof Result.Get get && get.entries().size() == 1 && get.count() == 1 && !get.more())) {
            return null;
        }
        KeyValue entry = ((Result.Get) only).entries().get(0);
        int size = sizeOf(entry.key())
                + sizeOf(entry.createRevision())
                + sizeOf(entry.modRevision())
                + sizeOf(entry.version())
                + sizeOf(entry.value())
                + sizeOf(entry.lease());
        FieldCursor out = beginReply(ran, GET, nested(size) + sizeOf(1)).head(2, size);
        out.put(1, entry.key()).put(2, entry.createRevision()).put(3, entry.modRevision());
        out.put(4, entry.version()).put(5, entry.value()).put(6, entry.lease());
        return out.put(4, 1).array(); // RangeResponse.count
    }

    /** Writes a reply up to the header of its only response, and leaves space for the rest of that response. */
    private static FieldCursor beginReply(StoreResponse.Ran ran, int field, int restBytes) {
        long revision = ran.result().revision();
        int header = sizeOf(revision);
        int response = nested(header) + restBytes;
        int operation = nested(response);
        int txn = nested(header) + sizeOf(1) + nested(operation);
        FieldCursor out = new FieldCursor(new byte[sizeOf(ReplyCodec.RAN) + sizeOf(ran.clusterId()) + nested(txn)]);
        out.put(KIND, ReplyCodec.RAN).put(NUMBERS, ran.clusterId()).head(RESULT, txn);
        out.head(1, header).put(3, revision).put(2, 1).head(3, operation); // TxnResponse
        return out.head(field, response).head(1, header).put(3, revision);
    }

    static @Nullable StoreResponse decodeReply(byte[] bytes) {
        FieldCursor in = new FieldCursor(bytes);
        long clusterId = in.number(KIND) == ReplyCodec.RAN ? in.number(NUMBERS) : 0;
        long revision = clusterId != 0 && in.enterLast(RESULT) ? readHeader(in) : 0;
        if (revision == 0 || in.number(2) != 1 || !in.enterLast(3)) {
            return null;
        }
        Result only = null;
        if (in.enterLast(PUT)) {
            only = readHeader(in) == revision ? new Result.Put(revision, null) : null;
        } else if (in.enterLast(GET) && readHeader(in) == revision) {
            int end = in.enter(2);
            ByteString key = in.bytes(1);
            long created = in.number(2);
            long modified = in.number(3);
            long version = in.number(4);
            KeyValue entry = new KeyValue(key, in.bytes(5), created, modified, version, in.number(6));
            only = in.isAt(end) && in.number(4) == 1 ? new Result.Get(revision, List.of(entry), 1, false) : null;
        }
        return only != null && in.isAt(bytes.length)
                ? new StoreResponse.Ran(clusterId, new Result.Txn(revision, true, List.of(only)))
                : null;
    }

    /** Returns the revision of a {@code ResponseHeader}, or 0 if the next field is anything else. */
    private static long readHeader(FieldCursor in) {
        int end = in.enter(1);
        long revision = in.number(3);
        return in.isAt(end) ? revision : 0;
    }

    private static int sizeOf(long number) {
        return number == 0 ? 0 : 1 + varintSize(number);
    }

    private static int sizeOf(ByteString bytes) {
        return bytes.isEmpty() ? 0 : nested(bytes.size());
    }

    private static int nested(int length) {
        return Math.addExact(1 + varintSize(length), length);
    }
}
