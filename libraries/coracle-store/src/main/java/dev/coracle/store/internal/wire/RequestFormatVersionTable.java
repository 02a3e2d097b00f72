package dev.coracle.store.internal.wire;

import static dev.coracle.store.internal.wire.StoreMessageEnvelope.BYTES;
import static dev.coracle.store.internal.wire.StoreMessageEnvelope.NUMBERS;
import static dev.coracle.store.internal.wire.StoreMessageEnvelope.TXN;
import static dev.coracle.store.internal.wire.StoreRequestSchema.ANY;
import static dev.coracle.store.internal.wire.StoreRequestSchema.Field.constant;
import static dev.coracle.store.internal.wire.StoreRequestSchema.Field.nested;
import static dev.coracle.store.internal.wire.StoreRequestSchema.Field.repeated;
import static dev.coracle.store.internal.wire.StoreRequestSchema.Field.value;

/**
 * Lists every request kind, field and constant of the store under the format level (format version) that introduced it.
 * Members refuse anything that is not listed. A command is sent only after all members are known to support the highest
 * level that the command uses.
 *
 * <p>Never change the items of a level that has been released. Add new items at the end, after {@code .level(N)} with
 * an unreleased level. The full rules are in docs/internals/design-decisions.md.
 */
final class RequestFormatVersionTable {
    /**
     * The format level (format version) of the first Coracle release that included the store. Every
     * member supports this level, so its commands can always be sent.
     */
    static final int FIRST = 3;

    private RequestFormatVersionTable() {}

    static StoreRequestSchema schema() {
        return new StoreRequestSchema()
                .level(FIRST)
                .request(RequestCodec.WRITE, "Write", nested(TXN, 1, "TxnRequest"))
                .request(RequestCodec.GRANT, "Grant", repeated(NUMBERS, 2))
                .request(RequestCodec.RENEW, "Renew", value(NUMBERS))
                .request(RequestCodec.REVOKE, "Revoke", value(NUMBERS))
                .request(RequestCodec.AGE, "Age", repeated(NUMBERS, ANY))
                .request(RequestCodec.COMPACT, "Compact", value(NUMBERS))
                .request(RequestCodec.BEGIN, "Begin", value(NUMBERS))
                .request(RequestCodec.SET_LIMITS, "SetLimits", repeated(NUMBERS, 2))
                .request(RequestCodec.ADVERTISE, "Advertise", repeated(NUMBERS, ANY), value(BYTES))
                .request(RequestCodec.READ, "Read", nested(TXN, 1, "TxnRequest"))
                .request(RequestCodec.PAGE, "Page", nested(TXN, 1, "PageRequest"))
                .request(RequestCodec.INSPECT, "Inspect", repeated(NUMBERS, 2))
                .request(RequestCodec.STATUS, "Status")
                .request(RequestCodec.AWAIT_TURN, "AwaitTurn", value(NUMBERS), repeated(BYTES, 3))
                .request(RequestCodec.AWAIT_CHANGES, "AwaitChanges", repeated(NUMBERS, 3), repeated(BYTES, 2))
                .message("PageRequest", nested(2, 1, "RequestOp"))
                .message("TxnRequest", nested(1, ANY, "Compare"))
                .message("TxnRequest", nested(2, ANY, "RequestOp"), nested(3, ANY, "RequestOp"))
                .message("Compare", constant(1, 4), constant(2, 5), value(3), value(64))
                .message("Compare", value(4), value(5), value(6), value(7), value(8))
                .message("RequestOp", nested(1, 1, "RangeRequest"), nested(2, 1, "PutRequest"))
                .message("RequestOp", nested(3, 1, "DeleteRangeRequest"), nested(4, 1, "TxnRequest"))
                .message("RequestOp", nested(1000, 1, "AddRequest"))
                .message("RangeRequest", value(1), value(2), value(3), value(4), constant(5, 3), constant(6, 5))
                .message("RangeRequest", value(8), value(9), value(10), value(11), value(12), value(13))
                .message("PutRequest", value(1), value(2), value(3), value(4), value(5), value(6), value(1000))
                .message("DeleteRangeRequest", value(1), value(2), value(3))
                .message("AddRequest", value(1), value(2));
    }
}
