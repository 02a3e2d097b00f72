package dev.coracle.store.internal.wire;

import com.google.protobuf.ByteString;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import dev.coracle.store.Compare;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.StoreRequestValidator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Encodes the store's operations as etcd's protobuf requests. Field numbers from 1000 on are Coracle's extensions. */
public final class EtcdOperationCodec {
    private static final int PUT_TTL = 1000;
    private static final int OP_ADD = 1000;

    /** The values of etcd's {@code RangeRequest.SortOrder}, in the order of their numbers. */
    private enum Order {
        NONE,
        ASCEND,
        DESCEND
    }

    private EtcdOperationCodec() {}

    public static final ProtobufCodec<Op.Get> GET = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(Op.Get get, ProtobufWriter out) throws IOException {
            ByteStringField.write(out, 1, get.span().key());
            ByteStringField.write(out, 2, get.span().end());
            out.int64(3, get.limit());
            out.int64(4, get.revision());
            out.uint64(5, get.descending() ? 2 : 0);
            out.uint64(6, Wire.numberOf(get.sort()));
            out.bool(8, get.content() == Op.Get.Content.KEYS);
            out.bool(9, get.content() == Op.Get.Content.COUNT);
            out.int64(10, get.modified().min());
            out.int64(11, get.modified().max());
            out.int64(12, get.created().min());
            out.int64(13, get.created().max());
        }

        @Override
        protected Op.Get read(ProtobufReader in) throws CodecException {
            ByteString key = ByteString.EMPTY;
            ByteString end = ByteString.EMPTY;
            long limit = 0;
            long revision = 0;
            Order order = Order.NONE;
            Op.Get.Sort sort = Op.Get.Sort.KEY;
            boolean keysOnly = false;
            boolean countOnly = false;
            long[] bounds = new long[4];
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> key = ByteStringField.read(in, "RangeRequest.key");
                    case 2 -> end = ByteStringField.read(in, "RangeRequest.range_end");
                    case 3 -> limit = in.int64("RangeRequest.limit");
                    case 4 -> revision = in.int64("RangeRequest.revision");
                    case 5 -> order = in.constant(Order.values(), "RangeRequest.sort_order");
                    case 6 -> sort = in.constant(Op.Get.Sort.values(), "RangeRequest.sort_target");
                    case 8 -> keysOnly = in.bool("RangeRequest.keys_only");
                    case 9 -> countOnly = in.bool("RangeRequest.count_only");
                    case 10, 11, 12, 13 -> bounds[number - 10] = in.int64("RangeRequest's bound of revisions");
                    default -> in.skip();
                }
            }
            Op.Get.Content entries = keysOnly ? Op.Get.Content.KEYS : Op.Get.Content.ENTRIES;
            return new Op.Get(
                    new Span(key, end),
                    revision,
                    limit,
                    sort,
                    order == Order.DESCEND,
                    countOnly ? Op.Get.Content.COUNT : entries,
                    new Op.Get.Bounds(bounds[2], bounds[3]),
                    new Op.Get.Bounds(bounds[0], bounds[1]));
        }
    };

    public static final ProtobufCodec<Op.Put> PUT = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(Op.Put put, ProtobufWriter out) throws IOException {
            ByteStringField.write(out, 1, put.key());
            ByteStringField.write(out, 2, put.value());
            out.int64(3, put.lease());
            out.bool(4, put.returnsPrevious());
            out.bool(5, put.keepValue());
            out.bool(6, put.keepLease());
            out.int64(PUT_TTL, put.ttlMillis());
        }

        @Override
        protected Op.Put read(ProtobufReader in) throws CodecException {
            ByteString key = ByteString.EMPTY;
            ByteString value = ByteString.EMPTY;
            long lease = 0;
            long ttlMillis = 0;
            boolean previous = false;
            boolean keepValue = false;
            boolean keepLease = false;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> key = ByteStringField.read(in, "PutRequest.key");
                    case 2 -> value = ByteStringField.read(in, "PutRequest.value");
                    case 3 -> lease = in.int64("PutRequest.lease");
                    case 4 -> previous = in.bool("PutRequest.prev_kv");
                    case 5 -> keepValue = in.bool("PutRequest.ignore_value");
                    case 6 -> keepLease = in.bool("PutRequest.ignore_lease");
                    case PUT_TTL -> ttlMillis = in.int64("PutRequest.ttl_millis");
                    default -> in.skip();
                }
            }
            return new Op.Put(key, value, lease, ttlMillis, keepValue, keepLease, previous);
        }
    };

    public static final ProtobufCodec<Op.Delete> DELETE = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(Op.Delete delete, ProtobufWriter out) throws IOException {
            ByteStringField.write(out, 1, delete.span().key());
            ByteStringField.write(out, 2, delete.span().end());
            out.bool(3, delete.returnsPrevious());
        }

        @Override
        protected Op.Delete read(ProtobufReader in) throws CodecException {
            ByteString key = ByteString.EMPTY;
            ByteString end = ByteString.EMPTY;
            boolean previous = false;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> key = ByteStringField.read(in, "DeleteRangeRequest.key");
                    case 2 -> end = ByteStringField.read(in, "DeleteRangeRequest.range_end");
                    case 3 -> previous = in.bool("DeleteRangeRequest.prev_kv");
                    default -> in.skip();
                }
            }
            return new Op.Delete(new Span(key, end), previous);
        }
    };

    private static final ProtobufCodec<Op.Add> ADD = new ProtobufCodec<>(Presence.IMPLICIT) {
        @Override
        protected void write(Op.Add add, ProtobufWriter out) throws IOException {
            ByteStringField.write(out, 1, add.key());
            out.int64(2, add.delta());
        }

        @Override
        protected Op.Add read(ProtobufReader in) throws CodecException {
            ByteString key = ByteString.EMPTY;
            long delta = 0;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> key = ByteStringField.read(in, "AddRequest.key");
                    case 2 -> delta = in.int64("AddRequest.delta");
                    default -> in.skip();
                }
            }
            return new Op.Add(key, delta);
        }
    };

    /**
     * The codec of a transaction's condition. The operand fields form a protobuf oneof, so the last one in the input
     * wins. That operand is used only if it matches the field that the condition compares.
     */
    private static final ProtobufCodec<Compare> COMPARE = new ProtobufCodec<>(Presence.IMPLICIT) {
        private static final int FIRST_OPERAND = 4;

        @Override
        protected void write(Compare condition, ProtobufWriter out) throws IOException {
            int operand = FIRST_OPERAND + Wire.numberOf(condition.target());
            out.uint64(1, Wire.numberOf(condition.relation()));
            out.uint64(2, Wire.numberOf(condition.target()));
            ByteStringField.write(out, 3, condition.span().key());
            if (condition.target() == Compare.Target.VALUE) {
                ByteStringField.write(out, operand, condition.value());
            } else {
                out.int64(operand, condition.number());
            }
            ByteStringField.write(out, 64, condition.span().end());
        }

        @Override
        protected Compare read(ProtobufReader in) throws CodecException {
            Compare.Relation relation = Compare.Relation.EQUAL;
            Compare.Target target = Compare.Target.VERSION;
            ByteString key = ByteString.EMPTY;
            ByteString end = ByteString.EMPTY;
            ByteString value = ByteString.EMPTY;
            long operand = 0;
            int operandField = 0;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> relation = in.constant(Compare.Relation.values(), "Compare.result");
                    case 2 -> target = in.constant(Compare.Target.values(), "Compare.target");
                    case 3 -> key = ByteStringField.read(in, "Compare.key");
                    case 4, 5, 6, 8 -> operand = in.int64("Compare.target_union");
                    case 7 -> value = ByteStringField.read(in, "Compare.value");
                    case 64 -> end = ByteStringField.read(in, "Compare.range_end");
                    default -> in.skip();
                }
                operandField = number >= FIRST_OPERAND && number <= 8 ? number : operandField;
            }
            boolean given = operandField == FIRST_OPERAND + Wire.numberOf(target);
            boolean ofValue = target == Compare.Target.VALUE;
            return new Compare(
                    new Span(key, end),
                    target,
                    relation,
                    given && !ofValue ? operand : 0,
                    given && ofValue ? value : ByteString.EMPTY);
        }
    };

    public static final ProtobufCodec<Op.Txn> TXN = new TxnCodec(0);

    private static final class TxnCodec extends ProtobufCodec<Op.Txn> {
        private final ProtobufCodec<Op> operations;

        TxnCodec(int depth) {
            super(Presence.IMPLICIT);
            operations = new OpCodec(depth);
        }

        @Override
        protected void write(Op.Txn txn, ProtobufWriter out) throws IOException {
            write(1, COMPARE, txn.conditions(), out);
            write(2, operations, txn.success(), out);
            write(3, operations, txn.failure(), out);
        }

        private static <T> void write(int number, ProtobufCodec<T> codec, List<T> values, ProtobufWriter out)
                throws IOException {
            for (int i = 0; i < values.size(); i++) {
                out.message(number, codec, values.get(i));
            }
        }

        @Override
        protected Op.Txn read(ProtobufReader in) throws CodecException {
            List<Compare> conditions = new ArrayList<>();
            List<Op> success = new ArrayList<>();
            List<Op> failure = new ArrayList<>();
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> addUnlessTooMany(conditions, in.message(COMPARE, "TxnRequest.compare"));
                    case 2 -> addUnlessTooMany(success, in.message(operations, "TxnRequest.success"));
                    case 3 -> addUnlessTooMany(failure, in.message(operations, "TxnRequest.failure"));
                    default -> in.skip();
                }
            }
            return new Op.Txn(conditions, success, failure);
        }

        /**
         * Adds a decoded element unless the list already exceeds the maximum number of operations. Further elements can
         * be dropped, because one extra element is enough for {@link StoreRequestValidator} to refuse the transaction.
         */
        private static <T> void addUnlessTooMany(List<T> list, T element) {
            if (list.size() <= StoreRequestValidator.MAX_OPERATIONS) {
                list.add(element);
            }
        }
    }

    private static final class OpCodec extends ProtobufCodec<Op> {
        private final int depth;

        OpCodec(int depth) {
            super(Presence.IMPLICIT);
            this.depth = depth;
        }

        @Override
        protected void write(Op op, ProtobufWriter out) throws IOException {
            if (op instanceof Op.Get get) {
                out.message(1, GET, get);
            } else if (op instanceof Op.Put put) {
                out.message(2, PUT, put);
            } else if (op instanceof Op.Delete delete) {
                out.message(3, DELETE, delete);
            } else if (op instanceof Op.Txn txn) {
                out.message(4, TXN, txn);
            } else {
                out.message(OP_ADD, ADD, (Op.Add) op);
            }
        }

        @Override
        protected Op read(ProtobufReader in) throws CodecException {
            Op op = null;
            for (int number = in.next(); number != 0; number = in.next()) {
                // Skip operations that are nested too deeply, since StoreRequestValidator refuses the request anyway.
                switch (depth > StoreRequestValidator.MAX_OPERATIONS ? 0 : number) {
                    case 1 -> op = in.message(GET, "RequestOp.request_range");
                    case 2 -> op = in.message(PUT, "RequestOp.request_put");
                    case 3 -> op = in.message(DELETE, "RequestOp.request_delete_range");
                    case 4 -> op = in.message(new TxnCodec(depth + 1), "RequestOp.request_txn");
                    case OP_ADD -> op = in.message(ADD, "RequestOp.request_add");
                    default -> in.skip();
                }
            }
            return op == null ? NO_OPERATION : op;
        }
    }

    /** A placeholder for a missing or unknown operation. Validation refuses it, because its key is empty. */
    public static final Op NO_OPERATION = Op.get(Span.of(ByteString.EMPTY));
}
