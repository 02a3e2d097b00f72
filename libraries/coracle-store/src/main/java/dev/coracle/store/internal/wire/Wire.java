package dev.coracle.store.internal.wire;

import dev.coracle.Codec;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.store.Op;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreRequestValidator;
import dev.coracle.store.internal.model.StoreResponse;
import org.jspecify.annotations.Nullable;

/** Provides the codecs of the store's requests and replies, and enforces the size limit of requests. */
public final class Wire {
    public static final Codec<Request> REQUESTS = new RequestCodec(RequestFormatVersionTable.schema());
    public static final Codec<StoreResponse> REPLIES = new ReplyCodec();

    /** The maximum encoded size of a transaction, which is the same as in etcd. */
    public static final int MAX_REQUEST_BYTES = 3 << 19;

    /** The maximum size of a log entry: the largest transaction plus its envelope. */
    public static final int MAX_ENTRY_BYTES = MAX_REQUEST_BYTES + 1024;

    /**
     * The first format level at which leaders refuse requests with unknown fields, instead of appending them to the
     * Raft log.
     */
    public static final int STRICT_LEVEL = 5;

    /** The most that a transaction with one put or get takes, besides its keys and its value. */
    private static final long MAX_OVERHEAD_BYTES = 128;

    private Wire() {}

    /**
     * Refuses a request that is invalid or too large. A request must pass this check before it is encoded.
     *
     * @return the approximate size of the request's keys and values in bytes
     */
    public static int check(Request request) {
        StoreRequestValidator.check(request);
        if (request instanceof Request.Write write) {
            return checkSize(write.txn());
        } else if (request instanceof Request.Read read) {
            return checkSize(read.txn());
        } else if (request instanceof Request.Page page) {
            return checkSize(page.get());
        } else if (request instanceof Request.AwaitChanges changes) {
            return checkSize(Op.get(changes.span()));
        }
        return 0;
    }

    private static int checkSize(Op op) {
        long bound = sizeBound(op);
        if (bound <= MAX_REQUEST_BYTES) {
            return (int) bound;
        }
        int size;
        try {
            size = EtcdOperationCodec.TXN.sizeOf(op instanceof Op.Txn txn ? txn : Op.all(op));
        } catch (ArithmeticException e) {
            size = Integer.MAX_VALUE;
        }
        if (size > MAX_REQUEST_BYTES) {
            throw new StoreException(
                    StoreException.Kind.REQUEST_TOO_LARGE,
                    "request: " + size + " bytes, must not exceed " + MAX_REQUEST_BYTES
                            + "; split the value or the transaction");
        }
        return size;
    }

    /** Returns an upper bound for the encoded size of an operation. It is cheap, and close for a single put or get. */
    private static long sizeBound(Op op) {
        Op only = op instanceof Op.Txn txn
                        && txn.conditions().isEmpty()
                        && txn.success().size() == 1
                        && txn.failure().isEmpty()
                ? txn.success().get(0)
                : op;
        if (only instanceof Op.Put put) {
            return MAX_OVERHEAD_BYTES + put.key().size() + put.value().size();
        }
        return only instanceof Op.Get get
                ? MAX_OVERHEAD_BYTES
                        + get.span().key().size()
                        + get.span().end().size()
                : Long.MAX_VALUE;
    }

    /**
     * Returns an enum constant's number on the wire, which is its ordinal. Tests with fixed bytes guard against
     * reordering the constants.
     */
    @SuppressWarnings("EnumOrdinal")
    static int numberOf(Enum<?> constant) {
        return constant.ordinal();
    }

    static <T> T required(@Nullable T value, ProtobufReader in, String field) throws CodecException {
        if (value == null) {
            throw in.malformed(field, "it is missing");
        }
        return value;
    }
}
