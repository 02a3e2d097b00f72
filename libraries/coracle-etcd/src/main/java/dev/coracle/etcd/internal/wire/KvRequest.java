package dev.coracle.etcd.internal.wire;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import dev.coracle.store.Op;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.model.Request;
import dev.coracle.store.internal.model.StoreRequestValidator;
import dev.coracle.store.internal.wire.EtcdOperationCodec;
import java.util.stream.Stream;

/**
 * A request to the {@code KV} service. A single operation is represented as a transaction with one operation.
 *
 * @param serializable whether the request is read-only and may be served from this member's local state
 */
public record KvRequest(Op.Txn txn, boolean serializable) {
    private static final int SORT_ORDER = 5;
    private static final int SERIALIZABLE = 7;
    private static final ProtobufRequestSchema RANGE = new ProtobufRequestSchema("RangeRequest")
            .number(SORT_ORDER, "sort_order")
            .number(SERIALIZABLE, "serializable");
    private static final ProtobufRequestSchema OPERATION =
            new ProtobufRequestSchema("RequestOp").bytes(1, "request_range");

    /** A decoder that determines whether all operations of a transaction are serializable range reads. */
    private static final ProtobufCodec<Boolean> ALL_SERIALIZABLE = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected Boolean read(ProtobufReader in) throws CodecException {
            boolean all = true;
            for (int number = in.next(); number != 0; number = in.next()) {
                if (all && (number == 2 || number == 3)) {
                    all = in.message(OPERATION, "TxnRequest's operation")
                            .message(1, RANGE)
                            .flag(SERIALIZABLE);
                } else {
                    in.skip();
                }
            }
            return all;
        }

        @Override
        protected void write(Boolean value, ProtobufWriter out) {
            throw new UnsupportedOperationException("the server only reads TxnRequest");
        }
    };

    public static KvRequest parseRange(byte[] bytes) throws CodecException {
        return new KvRequest(
                Op.all(EtcdOperationCodec.GET.decode(bytes)),
                RANGE.decode(bytes).flag(SERIALIZABLE));
    }

    /**
     * Checks whether an encoded range request sets its {@code sort_order} field. Without that field, the results are
     * sorted by the request's {@code sort_target} in ascending order.
     */
    public static boolean namesOrder(byte[] range) throws CodecException {
        return RANGE.decode(range).flag(SORT_ORDER);
    }

    public static KvRequest parsePut(byte[] bytes) throws CodecException {
        return new KvRequest(Op.all(EtcdOperationCodec.PUT.decode(bytes)), false);
    }

    public static KvRequest parseDelete(byte[] bytes) throws CodecException {
        return new KvRequest(Op.all(EtcdOperationCodec.DELETE.decode(bytes)), false);
    }

    public static KvRequest parseTxn(byte[] bytes) throws CodecException {
        Op.Txn txn = EtcdOperationCodec.TXN.decode(bytes);
        if (lacksOperation(txn)) {
            throw refusalOfMissingOperation(txn);
        }
        // A transaction that has conditions but no operations is treated as linearizable, because the client did not
        // ask for a serializable read. This differs from etcd.
        boolean hasOperations = !txn.success().isEmpty() || !txn.failure().isEmpty();
        return new KvRequest(txn, hasOperations && ALL_SERIALIZABLE.decode(bytes));
    }

    // Compares by identity, because NO_OPERATION is a sentinel object that a real read operation may equal.
    @SuppressWarnings("ReferenceEquality")
    private static boolean lacksOperation(Op op) {
        return op instanceof Op.Txn txn
                ? Stream.concat(txn.success().stream(), txn.failure().stream()).anyMatch(KvRequest::lacksOperation)
                : op == EtcdOperationCodec.NO_OPERATION;
    }

    /**
     * Returns the error for a transaction in which an operation is missing. If the transaction is also invalid for
     * another reason, that error is returned instead. For example, operations that are nested too deeply are not
     * parsed, and only appear to be missing.
     */
    private static StoreException refusalOfMissingOperation(Op.Txn txn) {
        try {
            StoreRequestValidator.check(new Request.Write(txn));
        } catch (StoreException refusal) {
            if (refusal.kind() != StoreException.Kind.EMPTY_KEY) {
                return refusal;
            }
        }
        return new StoreException(StoreException.Kind.KEY_NOT_FOUND, "operation: it is of no known kind");
    }
}
